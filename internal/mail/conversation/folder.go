package conversation

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/durable"
)

// folder has the files of an index.
type folder interface {
	// list returns the names in their order.
	list() ([]string, error)
	// read appends up to size bytes of a file to buffer, from an offset on.
	read(buffer []byte, name string, offset, size int) ([]byte, error)
	// add appends to a file, which it creates if need be. With sync it waits until the whole file is on the disk.
	add(name string, data []byte, sync bool) error
	// replace leaves the old content or the new one after a crash. The name of what else it may leave ends in durable.Unfinished.
	replace(name string, data []byte) error
	remove(name string) error
}

// onDisk is the path of a directory, which is made when it is first written.
type onDisk string

func (d onDisk) path(name string) string { return filepath.Join(string(d), name) }

func (d onDisk) list() (names []string, _ error) {
	files, err := os.ReadDir(string(d))
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names, unlessMissing(err)
}

func (d onDisk) read(buffer []byte, name string, offset, size int) ([]byte, error) {
	f, err := os.Open(d.path(name))
	if err != nil {
		return buffer, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return buffer, err
	}
	size = max(min(size, int(info.Size())-offset), 0)
	buffer = slices.Grow(buffer, size)
	n, err := f.ReadAt(buffer[len(buffer):][:size], int64(offset))
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return buffer[:len(buffer)+n], err
}

func (d onDisk) add(name string, data []byte, sync bool) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(d.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil && sync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

func (d onDisk) replace(name string, data []byte) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(d.path(name), data)
}

func (d onDisk) remove(name string) error { return unlessMissing(os.Remove(d.path(name))) }

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// inMemory is the folder of a node that has no data directory.
type inMemory map[string][]byte

func (m inMemory) list() ([]string, error) { return slices.Sorted(maps.Keys(m)), nil }

func (m inMemory) read(buffer []byte, name string, offset, size int) ([]byte, error) {
	rest := m[name][min(offset, len(m[name])):]
	return append(buffer, rest[:min(size, len(rest))]...), nil
}

func (m inMemory) add(name string, data []byte, _ bool) error {
	m[name] = append(m[name], data...)
	return nil
}

func (m inMemory) replace(name string, data []byte) error {
	m[name] = slices.Clone(data)
	return nil
}

func (m inMemory) remove(name string) error {
	delete(m, name)
	return nil
}
