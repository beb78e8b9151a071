package session

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// What a conversation's folder holds. The agent owns the first three, and the node the rest.
const (
	stateDir    = "state"
	workDir     = "work"
	homeDir     = "home"    // stays on this node
	savedDir    = "saved"   // copies of the state that stay on this node
	groupFile   = "group"   // names the conversation
	unsavedFile = "unsaved" // a head that the broker did not take
)

const (
	entrySize     = 512 // what an entry counts beside its content, as in a tar file
	maxIgnoreFile = 64 << 10
)

// An entry is a file, a folder or a symbolic link. Like git, a session keeps only the executable bit of a mode.
type entry struct {
	name string
	mode fs.FileMode
	size int64
	sum  [sha256.Size]byte // once it was read
}

// An index describes the entries of a version, by name.
type index map[string]entry

func (x index) digest() string {
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(x)) {
		fmt.Fprintf(h, "%q %d %x\n", name, x[name].mode, x[name].sum)
	}
	return hex.EncodeToString(h.Sum(nil))
}

func sizeOf(entries []entry) (size int64) {
	for _, e := range entries {
		size += entrySize + min(e.size, 1<<40) // sparse files must not overflow the sum
	}
	return size
}

// A tree is a conversation's folder. All access goes through root, so no link that the agent makes leads out of it.
type tree struct {
	root   *os.Root
	layout Layout
	user   *subprocess.User // owns what the agent may change; nil for the node's user
	hide   subprocess.Hide
}

// list returns what is kept of the state and working folders named, each folder before its content.
func (t tree) list(dirs ...string) (all []entry, err error) {
	for _, dir := range dirs {
		if err := t.walk(dir, nil, dir == workDir, &all); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(all, func(e entry) bool {
		name, isState := strings.CutPrefix(e.name, stateDir+"/")
		return isState && (!e.mode.IsRegular() || !t.layout.keeps(name))
	}), nil
}

func (t tree) walk(dir string, rules ignoreRules, ignoring bool, all *[]entry) error {
	f, err := t.root.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	found, err := f.Readdir(-1)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	slices.SortFunc(found, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	if ignoring && slices.ContainsFunc(found, func(i fs.FileInfo) bool { return i.Name() == ".gitignore" && i.Mode().IsRegular() }) {
		text, err := t.readFile(dir+"/.gitignore", maxIgnoreFile)
		if err != nil {
			return err
		}
		rules = rules.with(dir, string(text))
	}
	for _, info := range found {
		e, isGit := entryOf(dir, info), info.Name() == ".git"
		if e.mode&^(fs.ModeDir|fs.ModeSymlink|fs.ModePerm) != 0 || ignoring && !isGit && rules.ignores(e.name, info.IsDir()) {
			continue
		}
		if *all = append(*all, e); info.IsDir() {
			if err := t.walk(e.name, rules, ignoring && !isGit, all); err != nil {
				return err
			}
		}
	}
	return nil
}

func entryOf(dir string, info fs.FileInfo) entry {
	e := entry{name: dir + "/" + info.Name(), mode: info.Mode().Type()}
	if e.mode.IsRegular() {
		if e.size, e.mode = info.Size(), 0o644; info.Mode()&0o100 != 0 {
			e.mode = 0o755
		}
	}
	return e
}

// open opens a regular file. It refuses another user's, to which the agent may have made a hard link.
func (t tree) open(name string, flag int) (*os.File, fs.FileInfo, error) {
	f, err := t.root.OpenFile(name, flag|syscall.O_NONBLOCK, 0) // a pipe must not block
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err == nil {
		owner, known := info.Sys().(*syscall.Stat_t)
		if !info.Mode().IsRegular() || t.user != nil && known && owner.Uid != t.user.UID {
			err = fmt.Errorf("%q is not a regular file of the agent's user", name)
		}
	}
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

func (t tree) readFile(name string, most int64) ([]byte, error) {
	f, info, err := t.open(name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, min(info.Size(), most))
	_, err = io.ReadFull(f, data)
	return data, err
}

// read returns the content of an entry as it is stored, without secrets, and completes the entry.
func (t tree) read(e entry) (_ entry, data []byte, err error) {
	switch {
	case e.mode.IsRegular():
		data, err = t.readFile(e.name, e.size)
		for _, hide := range t.hide {
			if hide != nil {
				data = []byte(hide(string(data)))
			}
		}
	case !e.mode.IsDir():
		var target string
		target, err = t.root.Readlink(e.name)
		data = []byte(t.portable(e.name, target))
	}
	e.size, e.sum = int64(len(data)), sha256.Sum256(data)
	return e, data, err
}

// portable makes a link's target relative if it is in the working folder, whose path differs from node to node.
func (t tree) portable(link, target string) string {
	rest, inside := strings.CutPrefix(target, path.Join(t.root.Name(), workDir))
	if !inside || rest != "" && rest[0] != '/' {
		return target
	}
	return path.Clean(strings.Repeat("../", strings.Count(link, "/")-1)) + rest
}

// scan indexes the folders. It returns nil if they are larger than limit, or cannot be read.
func (t tree) scan(limit int64, dirs ...string) index {
	entries, err := t.list(dirs...)
	if err != nil || sizeOf(entries) > limit {
		return nil
	}
	x := make(index, len(entries))
	for _, e := range entries {
		if x[e.name], _, err = t.read(e); err != nil {
			return nil
		}
	}
	return x
}

// prune removes what is listed in the folders and not wanted.
func (t tree) prune(wanted map[string]bool, dirs ...string) error {
	for again := true; again; {
		entries, err := t.list(dirs...)
		if err != nil {
			return err
		}
		again = false
		for _, e := range slices.Backward(entries) {
			if wanted[e.name] {
				continue
			}
			if err := t.root.RemoveAll(e.name); err != nil {
				return err
			}
			again = again || path.Base(e.name) == ".gitignore" // it may have hidden more
		}
	}
	return nil
}

// resetState leaves only the session in the state folder, so that a turn finds the same on every node, and adds the links.
func (t tree) resetState(links map[string]string) error {
	var entries []entry
	if err := t.walk(stateDir, nil, false, &entries); err != nil {
		return err
	}
	for _, e := range slices.Backward(entries) {
		if e.mode.IsDir() {
			_ = t.root.Remove(e.name) // fails unless it is empty
		} else if !e.mode.IsRegular() || !t.layout.keeps(strings.TrimPrefix(e.name, stateDir+"/")) {
			if err := t.root.Remove(e.name); err != nil {
				return err
			}
		}
	}
	for name, target := range links {
		if _, err := os.Stat(target); err != nil {
			continue
		}
		name = path.Join(stateDir, name)
		if err := errors.Join(t.mkdir(path.Dir(name)), t.symlink(target, name)); err != nil {
			return err
		}
	}
	return nil
}

// mkdir makes a folder and those above it, in the place of whatever else is there.
func (t tree) mkdir(name string) error {
	for i := range len(name) + 1 {
		if i < len(name) && name[i] != '/' {
			continue
		}
		if info, err := t.root.Lstat(name[:i]); err == nil && info.IsDir() {
			continue
		}
		if err := errors.Join(t.root.RemoveAll(name[:i]), t.root.Mkdir(name[:i], 0o700), t.own(name[:i])); err != nil {
			return err
		}
	}
	return nil
}

func (t tree) symlink(target, name string) error {
	return errors.Join(t.root.RemoveAll(name), t.root.Symlink(target, name), t.own(name))
}

func (t tree) own(name string) error {
	if t.user == nil {
		return nil
	}
	return t.root.Lchown(name, int(t.user.UID), int(t.user.GID))
}
