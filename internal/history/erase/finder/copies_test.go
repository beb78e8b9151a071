package finder_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

func TestCopiesNameTheSuccessorOfAnothersEscalation(t *testing.T) {
	taking := events.JobRecorded{
		Handle: "desk", Key: events.RowKey("job"), Change: "c", Epoch: 1, Owner: "a:00000001", Kind: events.JobConversation, State: events.JobWaiting,
		Sender: "app:lee", Conversation: "shared", Baggage: events.Baggage{Chain: "his"}, Mail: []events.JobMail{{EventIDs: []string{"help"}}},
		Taking: &events.JobTaking{Escalated: true, Messages: []events.JobMessage{{ID: "m1", Sender: "app:kim", Chain: "hers"}}},
	}
	s := newStore()
	s.add("kim", events.StreamMemories, taking)

	want := job.Record{Key: job.SuccessorKey(taking.Key)}.ID()
	if got := s.copiesOf("app:kim"); len(got) != 1 || len(got[0].Jobs) != 1 || got[0].Jobs[0] != want {
		t.Errorf("got %+v, want %s", got, want)
	}
}

// A seat may keep no records of turns, so that only the job has what its agent read.
func TestCopiesInAJob(t *testing.T) {
	read := []byte(`{"id":"episode-` + events.RowKey("work-m1") + `"}`)
	waiting := events.JobRecorded{
		Handle: "desk", Key: events.RowKey("job"), Change: "c", Epoch: 1, Owner: "a:00000001", Kind: events.JobApproval, State: events.JobWaiting,
		Sender: "app:lee", Conversation: "his",
	}
	reader := waiting
	reader.Context.Bytes = read
	ended := waiting
	ended.State = events.JobEnded

	for name, c := range map[string]struct {
		stored []events.Event
		want   int
	}{
		"its record":  {[]events.Event{reader}, 1},
		"a part":      {[]events.Event{events.JobPartStored{Handle: "desk", Key: waiting.Key, Data: read}, waiting}, 1},
		"no copy":     {[]events.Event{waiting}, 0},
		"it is ended": {[]events.Event{reader, ended}, 0},
	} {
		s := newStore()
		s.turn("kim", "desk", "m1", "app:kim", "hers", "", "chain")
		for _, e := range c.stored {
			s.add("lee", events.StreamMemories, e)
		}
		if got := s.copiesOf("app:kim"); len(got) != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func (s *store) copiesOf(sender string) []erasure.Copy {
	set := finder.NewSet(searchKey, nil)
	search := finder.NewSearch(set, events.EraseSender, searchKey.Digest(events.EraseSender, sender))
	for _, m := range s.msgs {
		trace, _ := set.TraceOf(searchSubjects, m)
		search.Add(trace)
	}
	search.Wanted()
	found, _ := search.Take()

	copies := search.CopiesOf(found)
	for seq := range uint64(len(s.msgs)) {
		if m, stored := s.msgs[finder.Ref{Stream: events.StreamMemories, Seq: seq + 1}]; stored {
			copies.Add(searchSubjects, m, false)
		}
	}

	return copies.Copies().Conversations
}
