package damage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/durable"
)

const (
	// damagedFile has a finding of a running server, since NATS may have cut the evidence off by the next start. It lies
	// among NATS's files, so that it leaves with them.
	damagedFile = "DAMAGED"
	// asideDir has the files of a damaged store, until the new one is complete.
	asideDir = "damaged"
	// mendedFile has the Record of the last time that the store was set aside.
	mendedFile = "MENDED"
	// acceptedFile has the Record of the last loss that an operator accepted.
	acceptedFile = "ACCEPTED"
)

// Note makes the next Check return these findings.
func (s Store) Note(found Findings) error { return durable.WriteJSON(s.file(damagedFile), found) }

func (s Store) noted() (found Findings, _ error) {
	raw, err := os.ReadFile(s.file(damagedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case json.Unmarshal(raw, &found) != nil:
		return Findings{{File: damagedFile, What: "the server has noted damage, and the note cannot be read"}}, nil
	}

	return slices.DeleteFunc(found, s.falseAlarm), nil
}

// falseAlarm reports whether a noted finding is about a whole record whose headers do not end with an empty line. Release
// 0.6.0 takes that for damage, on all servers at once.
func (s Store) falseAlarm(noted Finding) (is bool) {
	var n int
	if _, err := fmt.Sscanf(path.Base(noted.File), "%d.blk", &n); err != nil {
		return false
	}

	file, f := blockOf(noted.log(), n)
	b, _ := os.ReadFile(s.file(file)) // without it, the finding stands
	walk(b, f, func(at int, r record) {
		odd := len(r.headers) > 0 && !bytes.HasSuffix(r.headers, []byte("\r\n\r\n"))
		is = is || (odd && noted.What == fmt.Sprint(noRecordAt, at))
	})

	return is
}

// Forget removes what is noted of the files as they are. It must precede every start of NATS.
func (s Store) Forget() error {
	return errors.Join(remove(s.file(damagedFile)), remove(s.file(sharedFile)), s.Unseal())
}

// A Record says when a store was found damaged, and how.
type Record struct {
	At   time.Time `json:"at"`
	What string    `json:"what"`
}

// SetAside leaves the store empty, and keeps its files beside it.
func (s Store) SetAside(r Record) error {
	if err := s.RemoveAside(); err != nil {
		return err
	}
	if err := os.Rename(s.file(""), s.in(asideDir)); err != nil {
		return err
	}

	return durable.WriteJSON(s.MendedFile(), r) // this flushes the renaming too
}

// HasAside reports whether files that were set aside are still there.
func (s Store) HasAside() bool {
	_, err := os.Lstat(s.in(asideDir))
	return !errors.Is(err, fs.ErrNotExist)
}

// RemoveAside removes them. No erasure reaches them, so they must not stay longer than needed.
func (s Store) RemoveAside() error { return os.RemoveAll(s.in(asideDir)) }

// MendedFile is the path of the file that Mended reads.
func (s Store) MendedFile() string { return s.in(mendedFile) }

// Mended says when the store was last set aside.
func (s Store) Mended() (_ Record, ever bool) { return readNote(s.MendedFile()) }

// Accepted says when an operator last accepted a loss.
func (s Store) Accepted() (_ Record, ever bool) { return readNote(s.in(acceptedFile)) }

func readNote(file string) (_ Record, ok bool) {
	r, err := durable.ReadJSON[Record](file)
	return r, err == nil
}

// Size returns how many bytes the blocks of the store have.
func (s Store) Size() (total int64) {
	for _, name := range s.glob("*/*/*/msgs/*.blk") {
		if info, err := os.Stat(s.file(name)); err == nil {
			total += info.Size()
		}
	}

	return total
}

// remove removes a file, if it exists, so that a loss of power does not bring it back.
func remove(file string) error {
	err := os.Remove(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	return durable.Sync(filepath.Dir(file))
}
