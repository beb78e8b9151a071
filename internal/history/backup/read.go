package backup

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// reader reads an export, which may be gzipped and encrypted, and refuses any damage with BAD_BACKUP.
type reader struct {
	*audit.Reader
	line int
}

func bad(format string, args ...any) error { return errcode.New(errcode.BadBackup, format, args...) }

// damage turns errors about the content into refusals, and leaves those of the disk or the network.
func damage(err error) error {
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return bad("the file is truncated; use another copy")
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader),
		errors.As(err, new(flate.CorruptInputError)), errors.As(err, new(*audit.LineError)):
		return bad("the file is damaged (%v); use another copy", err)
	}
	return err
}

func newReader(file io.Reader, keys Identities) (*reader, error) {
	r, err := keys.decrypt(file)
	if err != nil {
		return nil, err
	}

	buffered := bufio.NewReaderSize(r, 64<<10)
	magic, err := buffered.Peek(2)
	if r = buffered; string(magic) == "\x1f\x8b" {
		r, err = gzip.NewReader(buffered)
	}
	if err != nil {
		return nil, damage(err)
	}
	in, err := audit.NewReader(r)
	switch {
	case errors.As(err, new(*audit.LineError)):
		return nil, bad("the file is damaged, is not a backup, or comes from a newer build (%v)", err)
	case err != nil:
		return nil, damage(err)
	case in.HeaderBroken():
		return nil, bad("the file's header was altered; use another copy")
	}
	return &reader{Reader: in}, nil
}

// section calls fn with the messages of the next stream, which s describes.
func (r *reader) section(s audit.StreamHeader, fn func(events.Message) error) error {
	var last uint64
	for i := range s.Count {
		entry, err := r.Next()
		if err != nil {
			return damage(err)
		}
		m := entry.Message
		if entry.Broken || m.Stream != s.Stream || m.Seq <= last || (m.Seq == s.Last) != (i == s.Count-1) {
			return bad("the file was altered at line %d; use another copy", entry.Line)
		}
		last, r.line = m.Seq, entry.Line
		if err := fn(m); err != nil {
			return err
		}
	}
	return nil
}

// all reads the whole file.
func (r *reader) all(fn func(events.Message) error) error {
	for _, s := range r.Header().Streams {
		if err := r.section(s, fn); err != nil {
			return err
		}
	}
	switch _, err := r.Next(); {
	case err == nil:
		return bad("the file was altered: it has more lines than its header says")
	case !errors.Is(err, io.EOF):
		return damage(err)
	}
	return nil
}

// streamOf returns what a header says of a stream, or the zero value.
func streamOf(h audit.ExportHeader, name events.Stream) audit.StreamHeader {
	for _, s := range h.Streams {
		if s.Stream == name {
			return s
		}
	}
	return audit.StreamHeader{}
}

// decode returns m's event if that is an E. A backup keeps messages that it cannot read as they are.
func decode[E events.Event](s events.Subjects, m events.Message) (E, bool) {
	r, _ := events.Decode(s, m)
	e, ok := r.Event.(E)
	return e, ok
}

// rewrite passes m on with e as its payload.
func rewrite(s events.Subjects, m events.Message, e events.Event, next func(events.Message) error) error {
	w, err := events.Encode(s, events.Meta{}, e)
	if err != nil {
		return err
	}
	m.Data = w.Data
	return next(m)
}
