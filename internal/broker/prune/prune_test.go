package prune_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

var errBroken = errors.New("broken")

// stream has the messages of one subject, a letter each: f is a foreign message, and - is one that is gone.
type stream struct {
	subject string
	kept    []byte
	fails   string // the method that fails
	raced   bool   // another node removes messages as well
	walked  int
}

func (s *stream) fail(method string) error {
	if s.fails == method {
		return errBroken
	}
	return nil
}

func (s *stream) message(i int) events.Message {
	m := events.Message{Stream: events.StreamFleet, Seq: uint64(i + 1), Header: events.Header{}, Data: s.kept[i : i+1]}
	if s.kept[i] != 'f' {
		m.Header.Set(events.HeaderType, "noted")
		m.Header.Set(events.HeaderVersion, "1")
	}
	return m
}

func (s *stream) Subjects(context.Context, string) (map[string]uint64, error) {
	count := uint64(len(s.kept))
	if s.raced {
		count += 5
	}
	return map[string]uint64{s.subject: count}, s.fail("Subjects")
}

func (s *stream) Last(context.Context, string) (events.Message, error) {
	if err := s.fail("Last"); err != nil {
		return events.Message{}, err
	}
	return s.message(len(s.kept) - 1), nil
}

func (s *stream) Next(_ context.Context, _ string, from uint64) (events.Message, error) {
	s.walked++
	if from > uint64(len(s.kept)) {
		return events.Message{}, events.ErrNotFound
	}
	return s.message(int(from - 1)), s.fail("Next")
}

func (s *stream) Purge(_ context.Context, _ string, below uint64) error {
	if below == 0 || s.fails == "Purge" { // the broker refuses 0
		return errBroken
	}
	copy(s.kept, slices.Repeat([]byte("-"), int(below-1)))
	return nil
}

func (s *stream) Erase(_ context.Context, seq uint64) error {
	if err := s.fail("Erase"); err != nil {
		return err
	}
	s.kept[seq-1] = '-'
	if s.raced {
		return events.ErrNotFound
	}
	return nil
}

func TestOld(t *testing.T) {
	isClaim := func(m events.Message) bool { return string(m.Data) == "c" }
	isPass := func(subject string) bool { return subject == "pass" }
	long := strings.Repeat("e", 10_000)
	for name, c := range map[string]struct {
		stream     stream
		rule       prune.Rule
		have, want string
	}{
		"the newest":                 {rule: prune.Rule{Keep: 1}, have: "efee", want: "---e"},
		"the newest three":           {rule: prune.Rule{Keep: 3}, have: "eeeee", want: "--eee"},
		"too few":                    {rule: prune.Rule{Keep: 3}, have: "ee", want: "ee", stream: stream{fails: "Next"}},
		"an event under foreign":     {rule: prune.Rule{Keep: 1}, have: "eeff", want: "-eff"},
		"events under many foreign":  {rule: prune.Rule{Keep: 2}, have: "eefff", want: "-efff"},
		"only foreign":               {rule: prune.Rule{Keep: 1}, have: "ff", want: "ff"},
		"from a claim":               {rule: prune.Rule{Keep: 3, Begins: isClaim}, have: "crcrcr", want: "--crcr"},
		"a wildcard in the subject":  {rule: prune.Rule{Keep: 1}, have: "ee", want: "ee", stream: stream{subject: "a.*"}},
		"a subject that is chosen":   {rule: prune.Rule{Keep: 1, Only: isPass}, have: "ee", want: "-e", stream: stream{subject: "pass"}},
		"another subject":            {rule: prune.Rule{Keep: 1, Only: isPass}, have: "ee", want: "ee", stream: stream{subject: "duty"}},
		"another node has pruned":    {rule: prune.Rule{Keep: 3}, have: "eee", want: "eee", stream: stream{raced: true}},
		"more than one call removes": {rule: prune.Rule{Keep: 2}, have: long + "eeee", want: strings.Repeat("-", len(long)) + "eeee"},
	} {
		c.stream.kept = []byte(c.have)
		if err := prune.Old(t.Context(), &c.stream, c.rule); err != nil || string(c.stream.kept) != c.want {
			t.Errorf("%s: %.20s is left (%v), want %.20s", name, c.stream.kept, err, c.want)
		}
	}
}

func TestOldFindsTheNewestWithoutAWalk(t *testing.T) {
	s := &stream{kept: []byte("eee")}
	if err := prune.Old(t.Context(), s, prune.Rule{Keep: 1}); err != nil || s.walked > 0 {
		t.Errorf("it read %d messages one by one (%v)", s.walked, err)
	}
}

func TestOldStopsAtAnError(t *testing.T) {
	for _, method := range []string{"Subjects", "Last", "Next", "Purge"} {
		s := &stream{kept: []byte("eef"), fails: method}
		if err := prune.Old(t.Context(), s, prune.Rule{Keep: 1}); !errors.Is(err, errBroken) || string(s.kept) != "eef" {
			t.Errorf("%s fails: %s is left, and the error is %v", method, s.kept, err)
		}
	}
}

func TestErase(t *testing.T) {
	for name, c := range map[string]struct {
		stream stream
		to     uint64
		want   string
		err    error
	}{
		"all":                 {to: follow.End, want: "---"},
		"up to a position":    {to: 2, want: "--e"},
		"beside another node": {to: follow.End, want: "---", stream: stream{raced: true}},
		"reading fails":       {to: follow.End, want: "efe", stream: stream{fails: "Next"}, err: errBroken},
		"erasing fails":       {to: follow.End, want: "efe", stream: stream{fails: "Erase"}, err: errBroken},
	} {
		c.stream.kept = []byte("efe")
		n, err := prune.Erase(t.Context(), &c.stream, "a", c.to)
		if string(c.stream.kept) != c.want || n != strings.Count(c.want, "-") || !errors.Is(err, c.err) {
			t.Errorf("%s: %s is left after %d were erased (%v), want %s", name, c.stream.kept, n, err, c.want)
		}
	}
}
