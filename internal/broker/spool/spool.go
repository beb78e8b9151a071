// Package spool keeps messages in a temporary file. The header of an export or a backup comes first and counts
// its lines, and a live log loses messages while it is read, so all of them are collected before any is sent.
package spool

import (
	"bufio"
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/seat-tenure/tenure/events"
)

const (
	// maxUsers is how many exports and backups may share a disk.
	maxUsers = 3
	maxRoom  = 8 << 30
	bufSize  = 64 << 10
)

// ErrFull reports that a Limit was exceeded.
var ErrFull = errors.New("the spool is full")

// Room returns the share of dir's disk that one user may take. Together they leave a quarter of what is free,
// because a log that cannot write stops until its node is restarted.
func Room(dir string) (int64, error) {
	free, err := Free(cmp.Or(dir, os.TempDir()))
	if err != nil {
		return 0, fmt.Errorf("ask for the free space of the folder for exports: %w", err)
	}
	return int64(min(maxRoom, free/(maxUsers+1))), nil
}

// Free returns how many bytes an unprivileged process may still write to dir's disk.
func Free(dir string) (uint64, error) {
	var disk syscall.Statfs_t
	err := syscall.Statfs(dir, &disk)
	return disk.Bavail * uint64(disk.Bsize), err
}

// Limit bounds the total size of several files. It is safe for concurrent use.
type Limit struct {
	Bytes int64
	used  atomic.Int64
}

// File is a sequence of messages. Add all of them before the first Replay.
type File struct {
	file *os.File
	out  *bufio.Writer
	enc  *gob.Encoder
}

// New creates a file in dir, or in the system's temporary directory for "".
func New(dir string, limit *Limit) (*File, error) {
	file, err := os.CreateTemp(dir, "tenure-export-*")
	if err != nil {
		return nil, err
	}
	// Unlinked, so that nothing is left when this process is killed.
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	out := bufio.NewWriterSize(file, bufSize)
	return &File{file, out, gob.NewEncoder(limited{out, limit})}, nil
}

type limited struct {
	w     io.Writer
	limit *Limit
}

func (l limited) Write(b []byte) (int, error) {
	if l.limit.used.Add(int64(len(b))) > l.limit.Bytes {
		return 0, ErrFull
	}
	return l.w.Write(b)
}

// Add appends a message.
func (f *File) Add(m events.Message) error { return f.enc.Encode(m) }

// Replay calls fn with each message in order.
func (f *File) Replay(fn func(events.Message) error) error {
	if err := f.out.Flush(); err != nil {
		return err
	}
	if _, err := f.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	dec := gob.NewDecoder(bufio.NewReaderSize(f.file, bufSize))
	for {
		var m events.Message
		if err := dec.Decode(&m); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := fn(m); err != nil {
			return err
		}
	}
}

// Close discards the file.
func (f *File) Close() { _ = f.file.Close() }
