package finder_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

func TestWhichJobsAreShared(t *testing.T) {
	t.Parallel()
	s := newStore()
	job := func(seat, name, sender, chain string, mail ...string) {
		s.add("", events.StreamMemories, events.JobRecorded{
			Handle: seat, Key: events.RowKey(name), Change: "1", Epoch: 1, Owner: "a:00000000", Kind: events.JobApproval, State: events.JobEnded,
			Conversation: "c", Sender: sender, Baggage: events.Baggage{Chain: chain}, Mail: []events.JobMail{{EventIDs: mail}},
		})
	}
	s.turn("", "dev", "kim1", "chat:kim", "c", "", "chain1")
	s.turn("", "dev", "kim2", "chat:kim", "c", "", "chain2")
	s.turn("", "dev", "lee", "chat:lee", "c", "", "chain3")
	job("dev", "hers", "chat:kim", "chain1", "kim1")
	job("dev", "he has joined", "chat:kim", "chain2", "kim2", "lee")
	job("back", "a colleague's, after that", "dev", "chain2", "question")
	s.add("", events.StreamWork, events.TurnCompleted{
		Handle: "dev", EventID: "lee3", EventIDs: []string{"lee3", "kim3"}, WorkKey: "w", Epoch: 1, Owner: "a:00000000", Outcome: "done",
		Detail: &events.TurnDetail{From: []string{"chat:lee", "chat:kim"}, Conversation: "c", Chains: []string{"chain4", "chain5"}},
	})
	job("back", "a colleague's, after a turn of both", "dev", "chain4", "another question")
	shared := func(kind events.ErasureKind, name string) (keys []string) {
		_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, kind, name)
		for _, trace := range slices.DeleteFunc(found, func(t finder.Trace) bool { return t.SharedJob == "" }) {
			keys = append(keys, trace.SharedJob)
		}
		return slices.Sorted(slices.Values(keys))
	}
	want := slices.Sorted(slices.Values([]string{
		events.RowKey("he has joined"), events.RowKey("a colleague's, after that"), events.RowKey("a colleague's, after a turn of both"),
	}))
	if got := shared(events.EraseSender, "chat:kim"); !slices.Equal(got, want) {
		t.Errorf("shared: %q, want %q", got, want)
	}
	if got := shared(events.EraseConversation, "c"); len(got) > 0 {
		t.Errorf("the whole conversation is erased, and %q are shared", got)
	}
}
