package flags

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

const (
	maxConflicts = 8
	storeTimeout = 10 * time.Second // covers the election of a stream's leader
)

// ErrNoReply says that the reply to be flagged is not there.
var ErrNoReply = errors.New("there is no such reply")

// Store reads and writes the flags of a fleet.
type Store struct {
	Broker broker.Store
	// Gate, unless nil, delays a write while a backup marks its instant.
	Gate func(ctx context.Context, write func() error) error
}

func (s *Store) stream() broker.Stream { return s.Broker.Stream(streams.Chats) }
func (s *Store) subjects() subjects    { return subjects(s.Broker.Subjects().Prefix()) }

// Set stores a flag in place of the reply's earlier mark or note. The caller has found the reply. But an erasure may
// have ended since, and would have missed the flag. So Set then asks whether the reply still exists, and otherwise
// removes the flag and returns ErrNoReply.
func (s *Store) Set(ctx context.Context, f Flag, exists func(context.Context) (bool, error)) error {
	// The steps after the write must follow, even if the caller has left.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	subject := s.subjects().slot(f.Reply, f.Kind.slot())
	replaced, err := s.append(ctx, subject, f)
	if err != nil {
		return fmt.Errorf("store a flag: %w", err)
	}
	still, err := exists(ctx)
	if err != nil {
		return fmt.Errorf("check a flag's reply: %w", err)
	}
	if still {
		_, err = s.erase(ctx, subject, replaced)
		return err
	}
	if _, err := s.erase(ctx, subject, follow.End); err != nil {
		return err
	}
	return ErrNoReply
}

// append returns the position of the message that f replaces, or 0.
func (s *Store) append(ctx context.Context, subject string, f Flag) (replaced uint64, _ error) {
	data, err := json.Marshal(f)
	if err != nil {
		return 0, err
	}
	write := func() error {
		last, err := s.stream().Last(ctx, subject)
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return err
		}
		replaced = last.Seq
		w := events.Write{Subject: subject, Header: events.Header{}, Data: data, Check: &events.Check{Subject: subject, Last: last.Seq}}
		w.Header.Set(events.HeaderCommand, rand.Text())
		_, err = broker.NewLog(s.Broker).Append(ctx, streams.Chats, w)
		return err
	}
	err = events.RetryOnConflict(maxConflicts, func() error {
		if s.Gate == nil {
			return write()
		}
		return s.Gate(ctx, write)
	})
	return replaced, err
}

// erase removes the messages under a filter up to a position, and reports whether there were any.
func (s *Store) erase(ctx context.Context, filter string, to uint64) (bool, error) {
	n, err := prune.Erase(ctx, s.stream(), filter, to)
	if err != nil {
		return false, fmt.Errorf("remove a flag: %w", err)
	}
	return n > 0, nil
}

// RemoveMark takes the visitor's mark off a reply.
func (s *Store) RemoveMark(ctx context.Context, r Reply) error {
	_, err := s.erase(ctx, s.subjects().slot(r, markSlot), follow.End)
	return err
}

// RemoveNote takes the note off the reply to a seat's mail, and reports whether it had one. It needs no conversation,
// so it also works once the turn has expired.
func (s *Store) RemoveNote(ctx context.Context, seat, mail string) (bool, error) {
	return s.erase(ctx, s.subjects().of(seat, "*", token(mail), noteSlot), follow.End)
}

// OfConversation returns the flags of a conversation, oldest first. mail names one that has no key.
func (s *Store) OfConversation(ctx context.Context, seat, conversation, mail string) ([]Flag, error) {
	filter := s.subjects().of(seat, Reply{Conversation: conversation, Mail: mail}.conversationToken(), ">")
	return s.current(follow.Walk(ctx, s.stream().Next, filter, 1, follow.End))
}

// AllSeats stands for every seat in OfSeat.
const AllSeats = "*"

// OfSeat returns a seat's flags of these kinds, oldest first. It reads all flags of the seat.
func (s *Store) OfSeat(ctx context.Context, seat string, kinds ...Kind) ([]Flag, error) {
	span := follow.Span{From: 1, To: follow.End, Filters: []string{s.subjects().of(seat, ">")}, Patience: storeTimeout, Name: streams.Chats}
	all, err := s.current(follow.Read(ctx, s.stream(), span))
	return slices.DeleteFunc(all, func(f Flag) bool { return !slices.Contains(kinds, f.Kind) }), err
}

// current returns the newest flag of each subject, in the order of the stream. A writer may not have erased the older
// ones yet.
func (s *Store) current(messages iter.Seq2[events.Message, error]) ([]Flag, error) {
	flags, newest := map[uint64]Flag{}, map[string]uint64{}
	for m, err := range messages {
		if err != nil {
			return nil, fmt.Errorf("read the flags: %w", err)
		}
		if f, ok := s.subjects().decode(m); ok {
			delete(flags, newest[m.Subject])
			flags[m.Seq], newest[m.Subject] = f, m.Seq
		}
	}
	var all []Flag
	for _, position := range slices.Sorted(maps.Keys(flags)) {
		all = append(all, flags[position])
	}
	return all, nil
}
