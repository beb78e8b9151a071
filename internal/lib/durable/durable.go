// Package durable writes files so that they outlast a loss of power.
package durable

import (
	"errors"
	"os"
	"path/filepath"
)

// WriteFile writes a file aside and renames it, so that a crash leaves all or none. After a power cut a file that was
// renamed before its content was on the disk would be empty.
func WriteFile(path string, content []byte) error {
	file, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	_, err = file.Write(content)
	if err == nil {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := os.Rename(path+".new", path); err != nil {
		return err
	}

	return Sync(filepath.Dir(path))
}

// Sync flushes a file, or the names in a directory.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}

	return errors.Join(f.Sync(), f.Close())
}
