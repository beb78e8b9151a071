package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// partialDir holds files while they are written.
	partialDir = ".partial"
	// abandonedAfter is how long a partial file may go unwritten before it counts as left by a crash.
	abandonedAfter = 24 * time.Hour
)

// folder is the path of a store on a file system with hard links. Each operation opens it anew and none creates it,
// so a folder that has gone is an outage and not an empty store.
type folder string

func newFolder(dir string) (Store, error) {
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the folder %s does not exist", dir)
	}
	if err != nil {
		return nil, err
	}
	return folder(dir), root.Close()
}

// within runs an operation on one object, and names both in its error.
func (f folder) within(ctx context.Context, verb, name string, do func(*os.Root) error) error {
	if err := errors.Join(ctx.Err(), checkName(name)); err != nil {
		return err
	}
	root, err := os.OpenRoot(string(f))
	if err != nil {
		return err
	}
	defer root.Close()

	if err := do(root); err != nil {
		return fmt.Errorf("%s %s in %s: %w", verb, name, f, err)
	}

	return nil
}

func (f folder) Create(ctx context.Context, name string, content io.Reader) error {
	return f.within(ctx, "create", name, func(root *os.Root) error {
		if err := root.MkdirAll(partialDir, 0o750); err != nil {
			return err
		}
		removeAbandoned(root)

		partial := path.Join(partialDir, rand.Text())
		defer root.Remove(partial)
		if err := errors.Join(writeSynced(root, partial, content), ctx.Err()); err != nil {
			return err
		}
		return publish(root, partial, name)
	})
}

func (f folder) CreateUnique(ctx context.Context, name string, content io.Reader) error {
	return f.Create(ctx, name, content)
}

func writeSynced(root *os.Root, name string, content io.Reader) error {
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	if _, err = io.Copy(file, content); err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}

// publish gives a file its name. Unlike a rename, a link fails if the name is taken.
func publish(root *os.Root, partial, name string) error {
	if err := root.MkdirAll(path.Dir(name), 0o750); err != nil {
		return err
	}
	linkErr := root.Link(partial, name)
	if errors.Is(linkErr, fs.ErrExist) {
		// The caller may rely on the existing object, whose writer may have died before it synced the name.
		linkErr = ErrExists
	}

	for name != "." {
		name = path.Dir(name)
		dir, err := root.Open(name)
		if err != nil {
			return err
		}
		if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
			return err
		}
	}

	return linkErr
}

// removeAbandoned ignores errors, since the next creation tries again.
func removeAbandoned(root *os.Root) {
	entries, _ := fs.ReadDir(root.FS(), partialDir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = root.Remove(path.Join(partialDir, entry.Name()))
		}
	}
}

func (f folder) Open(ctx context.Context, name string) (content io.ReadCloser, err error) {
	err = f.within(ctx, "read", name, func(root *os.Root) error {
		// Without O_NONBLOCK, opening a pipe would wait for a writer.
		file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if errors.Is(err, fs.ErrNotExist) {
			return ErrNotFound
		}
		if err != nil {
			return err
		}

		info, err := file.Stat()
		if err == nil && !info.Mode().IsRegular() {
			err = errors.New("it is not a regular file; put the file itself in its place")
		}
		if err != nil {
			return errors.Join(err, file.Close())
		}
		content = file

		return nil
	})

	return content, err
}

func (f folder) Delete(ctx context.Context, name string) error {
	return f.within(ctx, "delete", name, func(root *os.Root) error {
		if err := root.Remove(name); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
}

func (f folder) List(ctx context.Context, prefix string) ([]Object, error) {
	var found []Object
	files := os.DirFS(string(f))
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		// A folder's first entry comes right after it, and takes its place.
		if last := len(found) - 1; last >= 0 && found[last].Name == path.Dir(name) {
			found = found[:last]
		}

		own := name == "." || name == partialDir || name == probeName
		if !own && strings.HasPrefix(name, prefix) {
			info, err := entry.Info()
			if err == nil {
				found = append(found, entryOf(files, name, info))
			} else if !errors.Is(err, fs.ErrNotExist) { // or it was deleted meanwhile
				return err
			}
		}
		if entry.IsDir() && !mayHold(name, prefix) {
			return fs.SkipDir
		}

		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", f, err)
	}
	slices.SortFunc(found, byName)

	return found, nil
}

func entryOf(files fs.FS, name string, info fs.FileInfo) Object {
	switch {
	case info.Mode().IsRegular():
		return Object{Name: name, Size: info.Size()}
	case info.IsDir():
		return Object{Name: name, Kind: Folder}
	}

	target, err := fs.Stat(files, name)
	if err != nil || target.IsDir() {
		return Object{Name: name, Kind: Link}
	}

	return Object{Name: name, Size: target.Size(), Kind: Special}
}

// mayHold reports whether a listing of prefix must look into dir.
func mayHold(dir, prefix string) bool {
	if dir == "." {
		return true
	}
	// The top of a volume has a lost+found that only root may read.
	if Hidden(dir) || dir == "lost+found" {
		return false
	}
	return strings.HasPrefix(dir, prefix) || strings.HasPrefix(prefix, dir+"/")
}
