// Package durable writes files so that they outlast a loss of power.
package durable

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Unfinished ends the name of the file that a crash in WriteFile may leave.
const Unfinished = ".new"

// WriteFile is Replace for a file that has one writer at a time. Only its owner can read it.
func WriteFile(path string, content []byte) error {
	aside, err := os.OpenFile(path+Unfinished, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	return Replace(path, aside, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// WriteJSON is WriteFile for the JSON of a value.
func WriteJSON(path string, value any) error {
	content, err := json.Marshal(value)
	if err != nil {
		return err
	}

	return WriteFile(path, content)
}

// ReadJSON returns what WriteJSON has written. After an error, the value is zero.
func ReadJSON[T any](path string) (zero T, _ error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return zero, err
	}

	var value T
	if err := json.Unmarshal(content, &value); err != nil {
		return zero, err
	}

	return value, nil
}

// Replace fills aside, an empty file in the folder of path, and renames it, so that a crash leaves all or none. It closes
// aside, and removes it after a failure.
func Replace(path string, aside *os.File, write func(io.Writer) error) error {
	err := write(aside)
	if err == nil {
		err = aside.Sync() // or a power cut could leave an empty file under the name
	}
	err = errors.Join(err, aside.Close())
	if err == nil {
		err = os.Rename(aside.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(aside.Name()))
	}

	// A folder that may be written to and not read cannot be flushed. The file has its name all the same.
	if err := Sync(filepath.Dir(path)); !errors.Is(err, fs.ErrPermission) {
		return err
	}

	return nil
}

// Sync flushes a file, or the names in a directory.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}

	return errors.Join(f.Sync(), f.Close())
}
