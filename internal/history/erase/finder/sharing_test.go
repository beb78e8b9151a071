package finder_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

// batch adds the completion of a turn that had the mail of several senders.
func (s *store) batch(whose, seat string, ids, senders, chains []string) {
	s.add(whose, events.StreamWork, events.TurnCompleted{
		Handle: seat, EventID: ids[0], EventIDs: ids, WorkKey: "work-" + ids[0], Epoch: 1, Owner: "a:00000000", Outcome: "done",
		Detail: &events.TurnDetail{From: senders, Chains: chains},
	})
}

func TestSharingKeepsOtherCustomersOutOfAnExport(t *testing.T) {
	const kim = "email:kim@c.example"
	for name, fill := range map[string]func(s *store){
		"her own turn, and a colleague's for her": func(s *store) {
			s.turn("own", "desk", "k", kim, "c", "sender:"+kim, "hers")
			s.turn("own", "books", "b", "desk", "b", "", "hers")
			s.turn("", "desk", "l", "email:lee@c.example", "d", "", "his")
		},
		"a turn with two senders, and a colleague's that follows": func(s *store) {
			s.turn("shared", "desk", "k", kim, "c", "", "hers")
			s.batch("shared", "desk", []string{"k", "l"}, []string{kim, "email:lee@c.example"}, []string{"hers", "his"})
			s.turn("shared", "books", "b", "desk", "b", "", "hers")
			s.turn("own", "desk", "k2", kim, "e", "", "hers too")
		},
		"a customer whose name has no platform": func(s *store) {
			s.turn("shared", "desk", "k", kim, "c", "", "hers")
			s.batch("shared", "desk", []string{"k", "l"}, []string{kim, "lee"}, []string{"hers", "his"})
		},
		"a colleague's turn for two customers": func(s *store) {
			s.turn("shared", "desk", "k", kim, "c", "", "hers")
			s.turn("", "desk", "l", "email:lee@c.example", "d", "", "his")
			s.batch("shared", "books", []string{"b1", "b2"}, []string{"desk"}, []string{"hers", "his"})
		},
		"what she said of another customer": func(s *store) {
			s.turn("own", "desk", "k", kim, "c", "", "hers")
			origin := events.Origin{By: events.ByTurn, WorkKey: "work-k", Who: kim, Trust: events.TrustTold}
			s.add("shared", events.StreamMemories, events.PersonLearned{
				RowBody: row("desk", "slack:U1", origin), Person: "slack:U1", Known: []events.KnownFact{{Text: "moved", Origin: origin}},
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore()
			fill(s)
			sharing := finder.NewSharing(searchKey, "KIM@c.example", func(handle string) bool { return handle == "desk" })
			for _, m := range s.msgs {
				trace, err := finder.NewSet(searchKey, nil).TraceOf(searchSubjects, m)
				if err != nil {
					t.Fatal(err)
				}
				sharing.Add(trace)
			}
			_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, kim)
			own, shared := sharing.Split(found)
			for ref, m := range s.msgs {
				if strings.Contains(m.Subject, ".vector.") { // no export has these
					continue
				}
				is := func(t finder.Trace) bool { return t.Ref == ref }
				if got := slices.ContainsFunc(own, is); got != (s.whose[ref] == "own") {
					t.Errorf("own is %t for a message that is %q: %s %s", got, s.whose[ref], m.Subject, m.Data)
				}
			}
			if len(own)+len(shared) != len(found) {
				t.Errorf("%d messages were divided into %d and %d", len(found), len(own), len(shared))
			}
		})
	}
}
