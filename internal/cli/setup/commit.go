package setup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/support/durable"
	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// pending ends the name of a file or folder that is about to take its place.
const pending = ".tenure-tmp"

// write is one file, or one new folder, that appears at once or not at all.
type write struct {
	path    string
	content files          // by the path in the folder, or by "" for a file
	loadsAs *config.Config // for an edited node file
}

func (d *directory) put(path string, content []byte) {
	d.writes = append(d.writes, write{path: path, content: files{"": content}})
}

func (d *directory) warnf(format string, args ...any) {
	d.result.Warnings = append(d.result.Warnings, fmt.Sprintf(format, args...))
}

// owned returns the only keys that init changes in a node file that exists.
func owned(c config.Config) values {
	s := c.Stream
	return values{
		"api.listen": {c.API.Listen}, "hooks.listen": {c.Hooks.Listen},
		"stream.listen": {s.Listen}, "stream.cluster.listen": {s.Cluster.Listen},
		"stream.replicas": {strconv.Itoa(s.Replicas)}, "stream.require_secret": {strconv.FormatBool(s.RequireSecret)},
		"stream.cluster.routes": s.Cluster.Routes, "stream.urls": s.URLs,
		"stream.cluster.next_secret": {s.Cluster.NextSecret}, "stream.cluster.old_secret": {s.Cluster.OldSecret},
	}
}

// edit prepares a node file that loads as want, and keeps the operator's edits and comments.
func (d *directory) edit(n folder, want config.Config) error {
	path := d.path(n.ID, nodeFile)
	before, err := os.ReadFile(path)
	if err != nil || reflect.DeepEqual(n.config, want) {
		return err
	}

	text := string(before)
	have, wanted := owned(n.config), owned(want)
	for _, key := range config.Paths() {
		if slices.Equal(have[key], wanted[key]) {
			continue
		}
		edited, ok := setKey(text, key, slices.DeleteFunc(slices.Clone(wanted[key]), func(value string) bool { return value == "" }))
		if !ok {
			return exit.Usagef("%s: cannot change %s as it is written, so no file was changed; write its values out, without anchors or escapes", path, key)
		}
		text = edited
	}
	d.writes = append(d.writes, write{path: path, content: files{"": []byte(text)}, loadsAs: &want})

	return nil
}

// commit writes and checks everything aside, and then renames it in the order in which it was prepared. Each command
// chooses that order so that repeating it finishes a run that was interrupted between two renames.
func (d *directory) commit() (Result, error) {
	for i, w := range d.writes {
		d.result.Changed = append(d.result.Changed, w.path)
		if target, err := filepath.EvalSymlinks(w.path); err == nil { // a link stays a link
			w.path = target
		}
		d.writes[i] = w

		defer func() { _ = os.RemoveAll(w.path + pending) }()
		if err := w.stage(); err != nil {
			return Result{}, err
		}
	}

	renamed := map[string]bool{} // several links may lead to one file
	for _, w := range d.writes {
		if renamed[w.path] {
			continue
		}
		renamed[w.path] = true
		if len(w.content) > 1 {
			_ = os.Remove(w.path) // an empty folder may be in the way
		}
		if err := rename(w.path+pending, w.path); err != nil {
			return Result{}, err
		}
	}

	return d.result, nil
}

func (w write) stage() error {
	aside := w.path + pending
	if err := os.RemoveAll(aside); err != nil { // an interrupted run may have left it
		return err
	}

	content := files{}
	for name, text := range w.content {
		content[filepath.Join(filepath.Base(aside), name)] = text
	}
	if err := content.create(filepath.Dir(aside)); err != nil {
		return err
	}

	if w.loadsAs != nil {
		got, err := loadNodeFile(aside)
		if err == nil && !reflect.DeepEqual(got, *w.loadsAs) {
			err = errors.New("it would not have the intended values")
		}
		if err != nil {
			return exit.Usagef("no file was changed, because %s would be wrong afterwards: %s", w.path, strings.ReplaceAll(err.Error(), pending, ""))
		}
	}
	if old, err := os.Stat(w.path); err == nil && !old.IsDir() {
		return os.Chmod(aside, old.Mode())
	}

	return durable.Sync(aside)
}

func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return fmt.Errorf("%w; repeat the command to finish the change", err)
	}

	return durable.Sync(filepath.Dir(to))
}
