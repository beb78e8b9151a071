package webchat

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// maxConflicts bounds how often a write starts again because another was first.
const maxConflicts = 32

// Store keeps the transcripts, counters and keys of a fleet's web chats in the stream CHATS:
//
//	SEAT.log.VISITOR   a transcript, one message for each Entry
//	SEAT.count.NAME    a counter
//	SEAT.flag.…        the flags on replies, which package flags keeps
//	_key.DAY           the key that signs a day's passes
//
// Every read names one subject, so it costs the same however many visitors there are.
type Store struct {
	Broker broker.Store
	// Gate, unless nil, delays a write while a backup marks its instant.
	Gate func(ctx context.Context, write func() error) error

	keys    sync.Map // []byte by day
	indexes indexes
}

// Who wrote an Entry.
const (
	FromVisitor = "visitor"
	FromAgent   = "agent"
	FromNotice  = "notice" // a fixed text
)

// An Entry is one message of a transcript.
type Entry struct {
	ID    string    `json:"id"`
	From  string    `json:"from"`
	Text  string    `json:"text"`
	Files []File    `json:"files,omitempty"`
	To    string    `json:"to,omitempty"` // the visitor's message that it follows from, if that is known
	At    time.Time `json:"at"`
	// By is the name of the person who wrote it for the seat. From is then FromAgent, which every front end shows.
	By string `json:"by,omitempty"`
	// Notice is the key of a fixed text. Text then has its words in the role's language, for nodes that lack the key.
	Notice texts.Key `json:"notice,omitempty"`
	// Answers names the mail of the turn, if the agent wrote the entry; see flags.Reply. Earlier releases did not store it.
	Answers string `json:"answers,omitempty"`
}

// in returns the entry as a reader of that language gets it.
func (e Entry) in(words texts.Set) Entry {
	e.Text = cmp.Or(words.Get(e.Notice), e.Text)
	return e
}

// File describes an attachment.
type File struct {
	Name  string `json:"name"`
	Bytes int64  `json:"bytes"`
}

func (s *Store) stream() broker.Stream { return s.Broker.Stream(streams.Chats) }

func (s *Store) subject(tokens ...string) string {
	return s.Broker.Subjects().Prefix() + ".chats." + strings.Join(tokens, ".")
}

func (s *Store) transcript(v Visitor) string { return s.subject(v.Seat, "log", v.digest()) }

// Read calls fn with the visitor's entries after a position, oldest first, and returns the position of the last.
func (s *Store) Read(ctx context.Context, v Visitor, after uint64, fn func(Entry) error) (last uint64, _ error) {
	for m, err := range follow.Walk(ctx, s.stream().Next, s.transcript(v), after+1, follow.End) {
		if err != nil {
			return after, fmt.Errorf("read a transcript: %w", err)
		}
		var e Entry
		if after = m.Seq; json.Unmarshal(m.Data, &e) != nil { // somebody else's message
			continue
		}
		if err := fn(e); err != nil {
			return after, err
		}
	}
	return after, nil
}

// Append adds an entry to the visitor's transcript, unless it is there.
func (s *Store) Append(ctx context.Context, v Visitor, e Entry) error {
	return events.RetryOnConflict(maxConflicts, func() error {
		found, last, err := s.find(ctx, v, e.From, e.ID)
		if found || err != nil {
			return err
		}
		return s.write(ctx, checked(s.transcript(v), last, e))
	})
}

// HasVisitor reports whether a sender or a conversation has a transcript.
func (s *Store) HasVisitor(ctx context.Context, name string) (bool, error) {
	v, ok := ParseVisitor(name)
	if !ok {
		return false, nil
	}
	_, err := s.stream().Last(ctx, s.transcript(v))
	if errors.Is(err, events.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// EraseVisitor removes the transcript of a sender or a conversation, if it has one.
func (s *Store) EraseVisitor(ctx context.Context, name string) (err error) {
	if v, ok := ParseVisitor(name); ok {
		_, err = broker.EraseAll(ctx, s.stream(), s.transcript(v))
	}
	return err
}

// EraseSeat removes all that is kept of a seat's visitors.
func (s *Store) EraseSeat(ctx context.Context, seat string) error {
	filter := s.subject(seat, ">")
	last, err := s.stream().Last(ctx, filter)
	if errors.Is(err, events.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return s.stream().Purge(ctx, filter, last.Seq+1)
}

// key returns the key of a day, which the first node that needs one creates; events.ErrNotFound if there is none.
func (s *Store) key(ctx context.Context, day int64, create bool) (key []byte, _ error) {
	if known, ok := s.keys.Load(day); ok {
		return known.([]byte), nil
	}
	subject := s.subject("_key", strconv.FormatInt(day, 10))
	err := events.RetryOnConflict(maxConflicts, func() error {
		m, err := s.stream().Last(ctx, subject)
		switch {
		case err == nil:
			return json.Unmarshal(m.Data, &key)
		case !create || !errors.Is(err, events.ErrNotFound):
			return err
		}
		key = make([]byte, 32)
		_, _ = rand.Read(key) // it never fails
		return s.write(ctx, checked(subject, 0, key))
	})
	if err != nil {
		return nil, fmt.Errorf("read the visitors' key: %w", err)
	}
	s.keys.Store(day, key)
	s.keys.Delete(day - streams.ChatDays - 1)
	return key, nil
}

// checked returns a write that is stored only if the subject's newest message is still at last.
func checked(subject string, last uint64, value any) events.Write {
	h := events.Header{}
	h.Set(events.HeaderCommand, rand.Text())
	return events.Write{Subject: subject, Header: h, Data: hook.Marshal(value), Check: &events.Check{Subject: subject, Last: last}}
}

// write stores all of ws or none.
func (s *Store) write(ctx context.Context, ws ...events.Write) error {
	write := func() (err error) {
		if log := broker.NewLog(s.Broker); len(ws) == 1 {
			_, err = log.Append(ctx, streams.Chats, ws[0])
		} else {
			_, err = log.AppendBatch(ctx, streams.Chats, ws)
		}
		return err
	}
	if s.Gate == nil {
		return write()
	}
	return s.Gate(ctx, write)
}
