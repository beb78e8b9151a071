package finder_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

func (s *store) launch(whose, job, sender string, mail []string, others ...string) {
	s.add(whose, events.StreamTurns, events.LaunchRecorded{
		Handle: "dev", Key: events.RowKey(job), Work: "w", Launch: "l", Steps: []events.TurnStep{{Text: `,"steps":[`}},
		TurnAttempt: events.TurnAttempt{
			Run: job, Epoch: 1, Owner: "a:00000000", WorkKey: "w", EventIDs: mail, Sender: sender, Others: others, Chains: []string{"chain-" + mail[0]},
		},
	})
}

// The jobs' records have expired. She has joined two jobs of his, whose first steps cannot name her.
func TestSearchFindsAllStepsOfAJobThatSheJoined(t *testing.T) {
	t.Parallel()
	const her, him = "chat:zelda", "chat:boris"

	for seed := range uint64(8) {
		s := newStore()
		s.turn(him, "dev", "m1", him, "his", "", "chain-m1")
		s.launch(her, "named", him, []string{"m1"})
		s.launch(her, "named", him, []string{"m1", "m2"}, her)

		s.turn(her, "dev", "m4", her, "hers", "", "chain-m4")
		s.launch(her, "by mail", him, []string{"m3"})
		s.launch(her, "by mail", him, []string{"m3", "m4"})

		s.launch(her, "own", her, []string{"m5"})
		s.launch(him, "his", him, []string{"m6"})

		_, found, _ := s.search(t, rand.New(rand.NewPCG(seed, 1)), nil, events.EraseSender, her)
		s.expect(t, found, her)
	}
}

// She had joined two jobs of his. A frozen holder stores steps of one after the erasure, and new work has the key of the other.
func TestLateStepsOfAJobThatSheJoinedAreFound(t *testing.T) {
	t.Parallel()
	const her, him = "chat:zelda", "chat:boris"

	s := newStore()
	s.launch(her, "erased", him, []string{"m1", "m2"}, her)
	s.launch(him, "again", him, []string{"m3"})
	s.add(him, events.StreamMemories, events.JobRecorded{
		Handle: "dev", Key: events.RowKey("again"), Change: "1", Epoch: 1, Owner: "a:00000000", Kind: events.JobQuestion, State: events.JobEnded,
		Sender: him, Baggage: events.Baggage{Chain: "chain-m3"},
	})
	s.launch("", "her new one", her, []string{"m4"})

	work := func(job string) string { return searchKey.Digest("work", "dev/"+events.RowKey(job)) }
	set := finder.NewSet(searchKey, []events.ErasureFound{{Work: []string{work("erased"), work("again")}}})
	search := finder.NewSearch(set, events.EraseSender, searchKey.Digest(events.EraseSender, her))
	search.OnlyLateWrites(time.Time{}.Add(time.Second))
	trace := func(ref finder.Ref) finder.Trace {
		m := s.msgs[ref]
		m.At = time.Now()
		m.Header.Set(events.HeaderTime, m.At.Format(time.RFC3339))
		trace, err := set.TraceOf(searchSubjects, m)
		if err != nil || trace.Seat == "" {
			t.Fatal(m.Subject, err)
		}
		return trace
	}

	for ref := range s.msgs {
		search.Add(trace(ref))
	}
	for wanted := search.Wanted(); len(wanted) > 0; wanted = search.Wanted() {
		for _, ref := range wanted {
			search.Reconsider(trace(ref))
		}
	}

	found, _ := search.Take()
	s.expect(t, found, her)
}
