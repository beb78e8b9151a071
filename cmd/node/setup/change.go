package setup

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// pending ends the name of a staged file or folder, which is about to take its place.
const pending = ".tenure-tmp"

// change lets prepare write and check everything aside, and then renames it in the same order. Each command chooses
// that order so that repeating it finishes a run that was interrupted between two renames.
func change(dir string, prepare func(*directory) error) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}
	defer func() {
		for _, path := range d.staged {
			_ = os.RemoveAll(path + pending)
		}
	}()

	if err := prepare(d); err != nil {
		return Result{}, err
	}
	for _, path := range d.staged {
		if err := rename(path+pending, path); err != nil {
			return Result{}, err
		}
	}

	return d.result, nil
}

func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("%w; repeat the command to finish the change", err)
	}

	return durable.Sync(filepath.Dir(to))
}

// target follows links, so that a link stays a link.
func target(path string) string {
	resolved, _ := filepath.EvalSymlinks(path) // empty for a new path
	return cmp.Or(resolved, path)
}

// stage notes that path changes, and returns where to write what takes its place.
func (d *directory) stage(path string) (aside string) {
	d.result.Changed = append(d.result.Changed, path)
	if !slices.Contains(d.staged, target(path)) { // several links may lead to one file
		d.staged = append(d.staged, target(path))
	}

	return target(path) + pending
}

// stageFile stages new content for a file, which keeps its mode.
func (d *directory) stageFile(path string, content []byte) error {
	old, err := os.Stat(path)
	if err != nil {
		return err
	}
	aside := d.stage(path)

	return cmp.Or(durable.WriteFile(aside, content), os.Chmod(aside, old.Mode()))
}

// owned returns the only keys that init changes in a node file that exists.
func owned(c nodeconfig.Config) values {
	s := c.Stream
	return values{
		"api.listen": {c.API.Listen}, "hooks.listen": {c.Hooks.Listen},
		"stream.listen": {s.Listen}, "stream.cluster.listen": {s.Cluster.Listen},
		"stream.replicas": {strconv.Itoa(s.Replicas)}, "stream.require_secret": {strconv.FormatBool(s.RequireSecret)},
		"stream.cluster.routes": s.Cluster.Routes, "stream.urls": s.URLs,
		"stream.cluster.next_secret": {s.Cluster.NextSecret}, "stream.cluster.old_secret": {s.Cluster.OldSecret},
	}
}

// edit stages a node file that loads as want, and keeps the operator's edits and comments.
func (d *directory) edit(n folder, want nodeconfig.Config) error {
	path := d.path(n.ID, nodeFile)
	before, err := os.ReadFile(path)
	if err != nil || reflect.DeepEqual(n.config, want) {
		return err
	}

	text := string(before)
	have, wanted := owned(n.config), owned(want)
	for _, key := range nodeconfig.Paths() {
		if slices.Equal(have[key], wanted[key]) {
			continue
		}
		if slices.Equal(wanted[key], []string{""}) { // the key goes
			wanted[key] = nil
		}
		var ok bool
		if text, ok = setKey(text, key, wanted[key]); !ok {
			return exitcode.Usagef("%s: cannot change %s as it is written, so no file was changed; write it as init does, without anchors or escapes", path, key)
		}
	}
	if err := d.stageFile(path, []byte(text)); err != nil {
		return err
	}

	got, err := loadNodeFile(target(path) + pending)
	if err == nil && !reflect.DeepEqual(got, want) {
		err = errors.New("it would not have the intended values")
	}
	if err != nil {
		return exitcode.Usagef("no file was changed, because %s would be wrong afterwards: %s", path, strings.ReplaceAll(err.Error(), pending, ""))
	}

	return nil
}
