package events

import (
	"fmt"
)

// UnknownError says that this build cannot know what an event means: its name
// is new, or its version is newer. A reader stops there
// (docs/design/event-log.md).
type UnknownError struct {
	Stream  Stream
	Seq     uint64
	Name    string
	Version string
}

func (e *UnknownError) Error() string {
	return fmt.Sprintf("%s sequence %d: event %q version %q is not known to this build; run a build at least as new as the one that wrote it",
		e.Stream, e.Seq, e.Name, e.Version)
}

// DecodeError says that an event is damaged, or is in a place where it does not belong.
type DecodeError struct {
	Stream  Stream
	Seq     uint64
	Subject string
	Err     error
}

func (e *DecodeError) Error() string {
	return fmt.Sprintf("%s sequence %d (%s) cannot be read: %v", e.Stream, e.Seq, e.Subject, e.Err)
}

func (e *DecodeError) Unwrap() error { return e.Err }

// Encode renders e as a message of its stream, without a condition.
func Encode(s Subjects, m Meta, e Event) (Write, error) {
	if err := e.validate(); err != nil {
		return Write{}, fmt.Errorf("encode %s: %w", Name(e), err)
	}
	data, err := payload(e)
	if err != nil {
		return Write{}, fmt.Errorf("encode %s: %w", Name(e), err)
	}
	if deeper(data, maxRead) {
		return Write{}, fmt.Errorf("encode %s: its data is nested more than %d levels deep, and could not be read again", Name(e), maxRead)
	}
	subject, err := s.subjectOf(e)
	if err != nil {
		return Write{}, fmt.Errorf("encode %s: %w", Name(e), err)
	}
	return Write{Subject: subject, Header: m.header(e), Data: data}, nil
}

// Decode reads a stored event. It returns *ForeignError for a message that is not an
// event, *UnknownError for a name or version this build does not know, *DecodeError
// for anything damaged or misplaced.
func Decode(s Subjects, msg Message) (Recorded, error) {
	if !msg.enveloped() {
		return Recorded{}, &ForeignError{msg.Stream, msg.Seq, msg.Subject}
	}
	name, version := msg.Header.Get(HeaderType), msg.Header.Get(HeaderVersion)
	r, known := byName[name]
	var number int
	if known {
		number, known = r.reads(version)
	}
	if !known {
		return Recorded{}, &UnknownError{msg.Stream, msg.Seq, name, version}
	}
	fail := func(err error) (Recorded, error) {
		return Recorded{}, &DecodeError{msg.Stream, msg.Seq, msg.Subject, err}
	}
	meta, err := metaOf(msg.Header)
	if err != nil {
		return fail(err)
	}
	e, err := r.decode(s, msg.Subject, msg.Data)
	if err != nil {
		return fail(err)
	}
	if err := e.validate(); err != nil {
		return fail(err)
	}
	if c, ok := e.(CompanyApplied); ok && number > 1 {
		c.Level = number
		e = c
	}
	return Recorded{msg.Stream, msg.Seq, msg.Subject, msg.At, meta, e}, nil
}
