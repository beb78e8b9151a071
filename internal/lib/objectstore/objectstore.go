// Package objectstore stores named files outside the broker, in a folder or an S3 bucket.
//
// An object appears whole or not at all, and is never replaced. Stores are safe for concurrent use, also by several
// processes.
package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// AtomicSize is the size up to which at most one of several concurrent creations of a name succeeds.
// A bucket takes larger objects in parts, so their writers must choose names that nobody else does.
const AtomicSize = 32 << 20

// Errors that say something certain about an object. After any other error its state is unknown.
var (
	ErrExists   = errors.New("the object exists")
	ErrNotFound = errors.New("the object does not exist")
)

// Object is an entry of a listing.
type Object struct {
	Name string
	Size int64
	Kind Kind
}

// Kind says what an entry is. Stores make only files, but people put other things into their folders.
type Kind int

// The kinds of entries.
const (
	File    Kind = iota
	Special      // a link to a file, a pipe or a device
	Folder       // an empty or [Hidden] one; other folders are listed by what they have
	Link         // one that leads to a folder or nowhere; listings do not follow it
)

// Store keeps objects. Their names are paths that satisfy [fs.ValidPath].
type Store interface {
	// Create stores content under a new name, or returns ErrExists. It stores nothing if reading content fails.
	// When an answer was lost and the request repeated, the object that exists may be the caller's own.
	Create(ctx context.Context, name string, content io.Reader) error

	// CreateUnique is Create for a name that no other writer chooses. It also works on servers that cannot hold an archive.
	CreateUnique(ctx context.Context, name string, content io.Reader) error

	// Open reads an object as it was first created, or returns ErrNotFound. The reader needs ctx until it is closed.
	Open(ctx context.Context, name string) (io.ReadCloser, error)

	// List returns the entries whose names begin with prefix, in order of name. It leaves out the store's own files.
	// What others have put there is listed even if Open cannot read it, so that a reader can say what it passes over.
	List(ctx context.Context, prefix string) ([]Object, error)

	// Delete removes an object with all its versions. An absent object is no error.
	// If a server keeps versions that it does not list, Delete fails and removes nothing.
	Delete(ctx context.Context, name string) error
}

// New returns the store at location, which is an existing folder or s3://BUCKET/PREFIX. It does not use the network.
func New(location string, s3 S3) (Store, error) {
	at, err := ParseLocation(location)
	if err != nil {
		return nil, err
	}
	if at.Bucket == "" {
		return newFolder(at.Path)
	}
	return newBucket(at, s3)
}

// Hidden reports whether a part of name begins with a dot.
func Hidden(name string) bool { return strings.Contains("/"+name, "/.") }

// probeName is the object that CheckCreateOnly leaves behind.
const probeName = ".create-only"

// errNoCondition says that a server ignores or refuses the condition under which objects are created.
var errNoCondition = errors.New("the server does not honour If-None-Match, so two nodes could overwrite each other's files; " +
	"use a folder or another server: Google Cloud Storage and Backblaze B2 can hold backups, but no archive")

// CheckCreateOnly returns an error unless the store refuses a second creation. Some S3 servers ignore the condition.
func CheckCreateOnly(ctx context.Context, store Store) error {
	for range 2 {
		err := store.Create(ctx, probeName, strings.NewReader("Tenure checks that this file cannot be created twice.\n"))
		if errors.Is(err, ErrExists) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("the store let an object be created twice: %w", errNoCondition)
}

func checkName(name string) error {
	if name == "." || !fs.ValidPath(name) {
		return fmt.Errorf("%q is not a valid name for an object", name)
	}
	return nil
}

func byName(a, b Object) int { return strings.Compare(a.Name, b.Name) }
