// Package reload keeps values up to date with the files that they were read from:
// certificates and tokens are renewed on disk while a process runs. Nothing watches the
// files. Each Get looks at them, and reads the value again if one has changed.
package reload

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
)

// Value is what was last read from some files without an error. It is safe for
// concurrent use.
type Value[T any] struct {
	files []string
	read  func() (T, error)
	told  func(error)

	current atomic.Pointer[T]

	reading sync.Mutex    // guards what follows
	seen    []os.FileInfo // of each file before it was last read; nil where there was none
	failure string        // of the last reading; "" if it succeeded
}

// New reads the value for the first time, and fails if that fails. If a file cannot be used
// later, perhaps because it is only half written, the value stays as it was, and each Get tries
// again: what was in the way, such as a permission, may leave no trace in the file. Each later
// reading calls told with its error, or nil, but not again with the same error while the files
// are unchanged.
func New[T any](read func() (T, error), told func(error), files ...string) (*Value[T], error) {
	v := &Value[T]{files: files, read: read, told: told, seen: look(files)}
	first, err := read()
	if err != nil {
		return nil, err
	}
	v.current.Store(&first)
	return v, nil
}

// Get returns the value, read again if a file has changed. While one caller reads, the
// others go on with the value as it was.
func (v *Value[T]) Get() T {
	if v.reading.TryLock() {
		defer v.reading.Unlock()
		now := look(v.files)
		if changed := !same(v.seen, now); changed || v.failure != "" {
			v.again(now, changed)
		}
	}
	return *v.current.Load()
}

// Again reads the value whether or not a file has changed.
func (v *Value[T]) Again() {
	v.reading.Lock()
	defer v.reading.Unlock()
	v.again(look(v.files), true)
}

// again is called with what the files looked like before: a change while they are read
// is seen at the next look. If the error is the last one, it calls told only if repeat is true.
func (v *Value[T]) again(now []os.FileInfo, repeat bool) {
	v.seen = now
	err := regular(v.files, now)
	if err == nil {
		var next T
		if next, err = v.read(); err == nil {
			v.current.Store(&next)
		}
	}
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	if repeat || failure != v.failure {
		v.told(err)
	}
	v.failure = failure
}

// regular refuses pipes and devices: reading one may wait for ever, and with it everything
// that waits for the reader, the end of the process too.
func regular(files []string, now []os.FileInfo) error {
	for i, info := range now {
		if info != nil && !info.Mode().IsRegular() {
			return fmt.Errorf("%s: not a regular file", files[i])
		}
	}
	return nil
}

func look(files []string) []os.FileInfo {
	seen := make([]os.FileInfo, len(files))
	for i, file := range files {
		if info, err := os.Stat(file); err == nil {
			seen[i] = info
		}
	}
	return seen
}

func same(was, now []os.FileInfo) bool {
	for i, before := range was {
		after := now[i]
		if (before == nil) != (after == nil) {
			return false
		}
		if before != nil && (!os.SameFile(before, after) || before.Size() != after.Size() || !before.ModTime().Equal(after.ModTime())) {
			return false
		}
	}
	return true
}
