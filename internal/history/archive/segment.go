package archive

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/mod/sumdb/note"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

const (
	// FullSize is the size of an export at which a writer ends the segment.
	FullSize = 8 << 20
	// MaxSize limits a segment, both packed and unpacked. A full one has room for one more line of audit.MaxLine.
	MaxSize = 32 << 20
	// maxNote limits a signed note, which is parsed before anything vouches for it.
	maxNote = 128 << 10
)

// A Segment is a note with its events. Header names FLEET alone. Messages is not empty, and its positions rise.
type Segment struct {
	Note
	Head     string
	Header   audit.ExportHeader
	Messages []events.Message

	// AfterDamage says that the segment is genuine, but that events before it may be missing. See Reader.PastDamage.
	AfterDamage bool
}

// Last returns the segment's last event.
func (s *Segment) Last() events.Message { return s.Messages[len(s.Messages)-1] }

// Continues returns nil if s follows the segment with that head, whose last event had that position. Both
// are zero at the beginning of a chapter.
func (s *Segment) Continues(head string, position uint64) *Damage {
	if s.Previous != cmp.Or(head, NoPrevious) {
		return &Damage{s.Chapter, s.Number, "it was not written after the segment before it: one of the two was replaced"}
	}
	if after := s.Header.Streams[0].After; after != position {
		return &Damage{s.Chapter, s.Number, fmt.Sprintf("it has the events after position %d, but the chapter had reached %d", after, position)}
	}
	return nil
}

// A Draft is a segment before it is signed.
type Draft struct {
	Note      // Pack sets Export, and takes an empty Previous for NoPrevious
	Subjects  events.Subjects
	CreatedAt string // of FLEET
	After     uint64 // the position of the previous segment's last event
	Messages  []events.Message
}

// Pack returns the signed segment as it is stored, and its head.
func (d Draft) Pack(key *Key) (packed []byte, head string, err error) {
	export, err := d.export()
	if err != nil {
		return nil, "", err
	}
	d.Export = hashOf(export)
	d.Previous = cmp.Or(d.Previous, NoPrevious)
	signed, err := note.Sign(&note.Note{Text: d.text()}, key.signer)
	if err != nil {
		return nil, "", err
	}
	if len(signed) > maxNote || len(signed)+len(export) > MaxSize {
		return nil, "", errors.New("the segment would be larger than readers accept")
	}

	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	_, err = zip.Write(slices.Concat(signed, export))
	err = errors.Join(err, zip.Close())

	return out.Bytes(), hashOf(signed), err
}

func (d Draft) export() ([]byte, error) {
	tally := audit.NewTally(d.Subjects)
	for _, m := range d.Messages {
		tally.Add(m)
	}
	header := tally.Header(map[events.Stream]string{events.StreamFleet: d.CreatedAt})
	header.Streams[0].After = d.After
	if err := checkExport(header, d.Messages); err != nil {
		return nil, err
	}

	var out bytes.Buffer
	w, err := audit.NewWriter(&out, header)
	if err != nil {
		return nil, err
	}
	for _, m := range d.Messages {
		if err := w.Add(m); err != nil {
			return nil, err
		}
	}
	_, err = w.Close()

	return out.Bytes(), err
}

// unpacked is a segment whose export matches its note. Its signature has not been checked.
type unpacked struct {
	Note
	signed, export []byte
}

func unpack(packed []byte) (unpacked, error) {
	zip, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return unpacked{}, errors.New("it is not a gzip file")
	}
	content, err := io.ReadAll(io.LimitReader(zip, MaxSize+1))
	if len(packed) > MaxSize || len(content) > MaxSize {
		return unpacked{}, fmt.Errorf("it is larger than the %d MiB that a segment may have", MaxSize>>20)
	}
	if err != nil {
		return unpacked{}, fmt.Errorf("it cannot be unpacked: %w", err)
	}

	// A signed note is its text, an empty line, and one line with the signature.
	start := content[:min(len(content), maxNote)]
	text, rest, _ := bytes.Cut(start, []byte("\n\n"))
	_, rest, found := bytes.Cut(rest, []byte("\n"))
	if !found {
		return unpacked{}, errors.New("it does not begin with a signed note")
	}
	end := len(start) - len(rest)

	n, err := parseNote(string(text) + "\n")
	if err != nil {
		return unpacked{}, err
	}
	if hashOf(content[end:]) != n.Export {
		return unpacked{}, errors.New("its events are not those that were signed")
	}

	return unpacked{n, content[:end], content[end:]}, nil
}

// open checks the signature, and only then parses the events.
func (u unpacked) open(trusted Trusted) (*Segment, error) {
	if err := trusted.verify(u.signed); err != nil {
		return nil, err
	}
	in, err := audit.NewReader(bytes.NewReader(u.export))
	if err != nil {
		return nil, fmt.Errorf("its export cannot be read: %w", err)
	}

	s := &Segment{Note: u.Note, Head: hashOf(u.signed), Header: in.Header()}
	for {
		entry, err := in.Next()
		switch {
		case errors.Is(err, io.EOF):
			return s, checkExport(s.Header, s.Messages)
		case err != nil:
			return nil, fmt.Errorf("its export cannot be read: %w", err)
		case entry.Broken || in.HeaderBroken():
			return nil, errors.New("the hash chain of its export is broken")
		}
		s.Messages = append(s.Messages, entry.Message)
	}
}

// checkExport checks the invariants of a Segment.
func checkExport(header audit.ExportHeader, messages []events.Message) error {
	if len(header.Streams) != 1 || header.Streams[0].Stream != events.StreamFleet || len(messages) == 0 {
		return errors.New("a segment must have events of FLEET, and of no other stream")
	}
	fleet := header.Streams[0]
	position := fleet.After
	for _, m := range messages {
		if m.Stream != events.StreamFleet || m.Seq <= position {
			return fmt.Errorf("the event at position %d is out of order", m.Seq)
		}
		position = m.Seq
	}
	if fleet.First != messages[0].Seq || fleet.Last != position || fleet.Count != uint64(len(messages)) {
		return errors.New("the header of its export does not describe its events")
	}

	return nil
}
