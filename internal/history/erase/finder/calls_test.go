package finder_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

const zelda, boris = "chat:zelda", "chat:boris"

func turnOf(first, work string) events.Origin {
	return events.Origin{By: events.ByTurn, WorkKey: work, Who: first}
}

// callIn returns the record of a turn's call, which names only its first sender.
func callIn(o events.Origin, mail ...string) events.CallBegun {
	return events.CallBegun{
		RowBody:     row("support", o.WorkKey+"/1", o),
		OutsideCall: events.OutsideCall{Run: o.WorkKey, Number: 1, Tool: "order", Same: "digest", Args: []byte(`"for zelda"`), EventIDs: mail},
	}
}

func TestBlankKeepsOnlyWhatIdentifiesACall(t *testing.T) {
	t.Parallel()
	o := turnOf(zelda, "w")
	o.Scope = "sender:" + zelda
	begun := callIn(o, "1", "2")
	begun.Thread = "digest of zelda"
	failed := events.CallReturned{RowBody: begun.RowBody, OutsideCall: begun.OutsideCall, Outcome: events.CallFailed, Value: []byte(`"zelda"`), Why: erasure.WhyBlanked} // a tool may fail in any words
	for outcome, call := range map[events.CallOutcome]events.Event{events.CallMade: begun, events.CallFailed: failed} {
		blank, ok := erasure.Blank(call, 7)
		if all := fmt.Sprintf("%+v %s %s", blank, blank.Args, blank.Value); !ok || strings.Contains(all, "zelda") || blank.Same != "digest" || blank.Outcome != outcome {
			t.Errorf("%T becomes %s, %t", call, all, ok)
		}
		if outcome == events.CallMade && blank.Prev != 7 {
			t.Errorf("it replaces the version at %d", blank.Prev)
		}
		if _, again := erasure.Blank(blank, 8); again {
			t.Errorf("%T is blanked twice", call)
		}
	}
}

// A call that passes for blank is neither blanked nor found.
func TestACallWithAnyDataIsNotBlank(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]events.CallReturned{
		"a result":  {Value: []byte(`"zelda"`)},
		"arguments": {OutsideCall: events.OutsideCall{Args: []byte(`"zelda"`)}, Why: erasure.WhyBlanked},
		"a sender":  {RowBody: events.RowBody{Origin: turnOf(zelda, "w")}, Why: erasure.WhyBlanked},
	} {
		if erasure.IsBlank(c) {
			t.Errorf("a call with %s is blank", name)
		}
	}
}

// His mail is the first of each turn, so no row names her.
func TestSearchFindsTheRowsOfASharedTurn(t *testing.T) {
	t.Parallel()
	resume := job.FinishedID("job-" + events.RowKey("j"))
	completed := func(id string, from ...string) events.TurnCompleted {
		return events.TurnCompleted{
			Handle: "support", EventID: id, EventIDs: []string{id}, WorkKey: "of " + id, Epoch: 1, Owner: "a:00000000", Outcome: "done",
			Detail: &events.TurnDetail{From: from},
		}
	}
	// hisJob adds a job that keeps her mail's id.
	hisJob := func(whose string, j events.JobRecorded) func(*store) {
		j.Handle, j.Key, j.Change, j.Epoch, j.Owner = "support", events.RowKey("j"), "1", 1, "a:00000000"
		j.Kind, j.State, j.Sender = events.JobApproval, events.JobWaiting, boris
		return func(s *store) { s.add(whose, events.StreamMemories, j) }
	}
	hers := []events.JobMail{{EventIDs: []string{"hers"}}}
	for name, add := range map[string]func(*store){
		"its completion names both": func(s *store) {
			s.add(zelda, events.StreamWork, completed("both", boris, zelda))
			s.note(zelda, "support", "shared", turnOf(boris, "of both"))
		},
		"only a call is left of it": func(s *store) {
			s.add(zelda, events.StreamMemories, callIn(turnOf(boris, "w"), "his", "hers"))
			s.note(zelda, "support", "shared", turnOf(boris, "w"))
		},
		"its call has returned": func(s *store) {
			c := callIn(turnOf(boris, "w"), "his", "hers")
			s.add(zelda, events.StreamMemories, events.CallReturned{RowBody: c.RowBody, OutsideCall: c.OutsideCall, Outcome: events.CallMade})
		},
		"it resumes her job": func(s *store) {
			s.add(zelda, events.StreamWork, completed(resume, zelda))
			s.add(zelda, events.StreamMemories, callIn(turnOf(boris, "w"), resume))
			s.add(zelda, events.StreamMemories, events.EpisodeRecorded{
				RowBody: row("support", "w2", turnOf(boris, "w2")), People: []string{boris}, EventIDs: []string{resume}, Outcome: "done",
			})
			s.add(zelda, events.StreamTurns, events.TurnRecorded{Handle: "support", Thread: "t", Work: "w3", Part: events.PartSteps, TurnAttempt: events.TurnAttempt{
				Run: "r", Epoch: 1, Owner: "a:00000000", WorkKey: "w3", EventIDs: []string{resume}, Sender: boris,
			}})
		},
		"his mail's id only looks like a resume": func(s *store) {
			s.add(zelda, events.StreamWork, completed("job-1.finished", zelda))
			s.add(boris, events.StreamMemories, callIn(turnOf(boris, "w"), "job-1.finished"))
		},
		"his mail has the id of a job": func(s *store) {
			id := "job-" + events.RowKey("j")
			s.add(zelda, events.StreamWork, completed(id, zelda))
			s.add(boris, events.StreamMemories, callIn(turnOf(boris, "w"), id))
		},
		"it has left a job":        hisJob(zelda, events.JobRecorded{Mail: []events.JobMail{{EventIDs: []string{"his", "hers"}}}}),
		"she has joined its job":   hisJob(zelda, events.JobRecorded{Mail: []events.JobMail{{EventIDs: []string{"his"}}, hers[0]}}),
		"its job follows another":  hisJob(zelda, events.JobRecorded{Mail: hers, Previous: "job-0"}),
		"its job is a colleague's": hisJob(zelda, events.JobRecorded{Mail: hers, Baggage: events.Baggage{Hops: 1}}),
		"the job is his alone":     hisJob(boris, events.JobRecorded{Mail: hers}),
		"its call is blank already": func(s *store) {
			blank, _ := erasure.Blank(callIn(turnOf(boris, "w"), "his", "hers"), 7)
			s.add("", events.StreamMemories, blank)
		},
		"he has only used her mail's id again": func(s *store) {
			s.add(boris, events.StreamMemories, callIn(turnOf(boris, "w"), "hers"))
		},
		"or that of a colleague's mail for her": func(s *store) {
			s.turn(zelda, "support", "1", zelda, "", "", "chain")
			s.turn(zelda, "sales", "2", "support", "", "", "chain")
			s.note(boris, "sales", "his", turnOf(boris, "work-2"))
		},
		"or her mail's id, and only the scope names him": func(s *store) {
			s.note(boris, "support", "his", events.Origin{By: events.ByTurn, WorkKey: "of hers", Scope: "sender:" + boris})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore()
			s.add(zelda, events.StreamWork, completed("hers", zelda))
			s.note(boris, "support", "his alone", turnOf(boris, "other"))
			add(s)
			_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, zelda)
			s.expect(t, found, zelda)
		})
	}
}

func TestSearchSparesAColleaguesMailInARunningBatch(t *testing.T) {
	t.Parallel()
	s := newStore()
	s.add(zelda, events.StreamTurns, events.TurnRecorded{Handle: "support", Thread: "t", Work: "w", Part: events.PartSteps, TurnAttempt: events.TurnAttempt{
		Run: "r", Epoch: 1, Owner: "a:00000000", WorkKey: "w", EventIDs: []string{"1", "2"}, Sender: zelda, Others: []string{"sales"}, Chains: []string{"hers", "other"},
	}})
	if _, found, e := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, zelda); len(found) != 1 || len(e.Chains)+len(e.Mail) > 0 {
		t.Errorf("it finds %d messages, and stops %+v", len(found), e)
	}
}

func TestSearchFollowsARunningTurnThatIsHersAlone(t *testing.T) {
	t.Parallel()
	s := newStore()
	s.add(zelda, events.StreamTurns, events.TurnRecorded{Handle: "support", Thread: "t", Work: "w", Part: events.PartSteps, TurnAttempt: events.TurnAttempt{
		Run: "r", Epoch: 1, Owner: "a:00000000", WorkKey: "w", EventIDs: []string{"1"}, Sender: zelda, Chains: []string{"hers"},
	}})
	s.turn(zelda, "sales", "2", "support", "", "", "hers")
	_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, zelda)
	s.expect(t, found, zelda)
}
