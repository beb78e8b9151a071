package node_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, test)
	})
}

func TestEraseASender(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"seat", "sender", "conversation"} {
		inBubble(t, scope, func(t *testing.T) {
			s := newSagaShop(t, 4, scope)
			s.spread("zelda", "boris")
			hers, his := s.holding("zelda"), s.holding("boris")

			const who = `erase(sender: "Zelda@C.example", `
			dry := s.mutate("a", who+"dryRun: true, "+sagaReceipt)
			s.expectKept(hers, "zelda")
			receipt := s.mutate("a", who+sagaReceipt)
			for _, place := range []string{"memory", "records", "attachments", "waiting", "parked", "jobs", "completions"} {
				counted := regexp.MustCompile(`(?i)"place":"` + place + `","count":[1-9]`)
				if !counted.MatchString(dry) || !counted.MatchString(receipt) {
					t.Errorf("no %s in\n%s\nor\n%s", place, dry, receipt)
				}
			}
			if !strings.Contains(receipt, `"done":true,"seats":["archive","billing","night","support"]`) || !strings.Contains(receipt, `"shared":[]`) {
				t.Errorf("receipt: %s", receipt)
			}
			s.expectGone("b", "zelda")
			s.expectKept(his, "boris")
			if n := s.hanging.Load(); n != 1 {
				t.Errorf("%d turns still run, want his alone", n)
			}
			if n := s.cancelledJobs(); n != 2 {
				t.Errorf("the ledger has the end of %d jobs, want that of support and of archive", n)
			}
			for _, r := range s.History(events.StreamFleet) {
				if strings.Contains(r.Subject, ".erasure.") && r.Meta.Source.NodeID() != "a" {
					t.Errorf("%s took over from a live driver", r.Meta.Source)
				}
			}

			// Her mail does not run, also if it is delivered again. His does.
			failed, retried := s.runs(sagaID("zelda", "fail")), s.runs(sagaID("boris", "fail"))
			close(s.resume)
			s.mutate("a", `resumeSeat(handle: "night", reason: "open") { ... on Accepted { position } }`)
			s.Advance(20 * time.Second)
			s.expectGone("a", "zelda")
			s.write("zelda", "night", "night", "later")
			s.write("zelda", "support", "odd", "now of a good type")
			s.Advance(time.Minute)
			for thread, want := range map[string][2]int{"night": {0, 1}, "odd": {0, 0}, "hang": {1, 1}} {
				if got := [2]int{s.runs(sagaID("zelda", thread)), s.runs(sagaID("boris", thread))}; got != want {
					t.Errorf("%s: her and his mail ran %v times, want %v", thread, got, want)
				}
			}
			if s.runs(sagaID("zelda", "fail")) != failed || s.runs(sagaID("boris", "fail")) == retried {
				t.Error("her mail is still retried, or his is not")
			}
			if n := s.nodes["b"].logs.Count("mail_unread|mail_gone") + s.nodes["a"].logs.Count("erasure_delayed"); n > 0 {
				t.Errorf("%d warnings", n)
			}

			// If she comes back, she is a new customer.
			s.write("zelda", "support", "again", "meet")
			if s.runs(sagaID("zelda", "again")) != 1 || len(s.holding("zelda")) == 0 {
				t.Error("her new mail is not served")
			}
		})
	}
}

// The node that drives the erasure, or the one that holds her seats, dies after each write of the erasure.
func TestErasureSurvivesAKillAtEachStep(t *testing.T) {
	t.Parallel()
	var steps int64
	synctest.Test(t, func(t *testing.T) { steps = killErasure(t, "", 0) })
	stride := int64(23)
	if fleettest.Full { // as in `make ci-full ONLY=erasure`
		stride = 1
	}
	for step := int64(1); step <= steps; step += stride {
		for _, victim := range []string{"a", "b"} {
			inBubble(t, fmt.Sprint(victim, step), func(t *testing.T) { killErasure(t, victim, step) })
		}
	}
}

func killErasure(t *testing.T, victim string, step int64) (steps int64) {
	s := newSagaShop(t, 4, "sender")
	s.spread("zelda", "boris")
	his := s.holding("boris")
	doomed := s.nodes[victim]
	s.onStep(func(n int64) {
		if n == step {
			doomed.twin.Kill()
		}
	})
	s.graphql("a", `mutation { erase(sender: "email:zelda@c.example", `+sagaReceipt+" }")
	s.Until(s.erased)
	if steps = s.steps.Load(); victim != "" && steps >= step {
		s.start(victim, s.doc)
	}
	s.Until(func() bool { return s.nodes["a"].held() == 1 && s.nodes["b"].held() == 2 })
	s.Advance(5 * time.Second)
	s.expectGone("a", "zelda")
	s.expectGone("b", "zelda")
	s.expectKept(his, "boris")
	s.expectLegal()
	if n := s.runs(sagaID("zelda", "hang")); n != 1 {
		t.Errorf("VIOLATION: her running mail ran %d times", n)
	}
	return steps
}

func TestEraseAConversation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "first", "tell billing apples")
		s.write("zelda", "support", "second", "tell billing pears")
		pears := s.holding("pears")
		s.mutate("b", `erase(conversation: "zelda-first", `+sagaReceipt)
		s.expectGone("a", "apples")
		s.expectKept(pears, "pears")
	})
}

// Completions, which have the chains, expire long before memory and records do.
func TestErasureFollowsChainsWithoutCompletions(t *testing.T) {
	t.Parallel()
	for _, lost := range []events.Stream{events.StreamTurns, events.StreamMemories} {
		inBubble(t, string(lost), func(t *testing.T) {
			s := newSagaShop(t, 1, "seat")
			s.write("zelda", "support", "tell", "tell billing about")
			for _, gone := range []struct {
				events.Stream
				filter string
			}{{events.StreamWork, s.Subjects.Completions()}, {lost, "acme." + strings.ToLower(string(lost)) + ".*.*.*.>"}, {lost, "acme.memories.*.*.*"}} {
				s.Conn.Stream(gone.Stream).Purge(t.Context(), gone.filter, 1<<30)
			}
			if !strings.Contains(fmt.Sprint(s.holding("zelda")), ".billing.") {
				t.Fatal("billing has nothing of hers")
			}
			s.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
			if left := s.holding("zelda"); len(left) > 0 {
				t.Errorf("left: %q", left)
			}
		})
	}
}

// A turn has her mail and his. It is stopped, and his runs again alone.
func TestErasureSplitsABatch(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "seat")
		s.mutate("a", `pauseSeat(handle: "support", reason: "closed") { ... on Accepted { position } }`)
		s.Advance(time.Second) // until the holder has read the pause
		together := func(m *events.Mail) { m.Conversation = "pool" }
		s.write("boris", "support", "pool", "hang", together)
		s.write("zelda", "support", "pool", "hang", together)

		s.mutate("a", `resumeSeat(handle: "support", reason: "open") { ... on Accepted { position } }`)
		s.Until(func() bool { return s.hanging.Load() == 1 })
		if got := s.holding("Heard: hang boris; hang zelda"); len(got) == 0 {
			t.Fatalf("no turn has both: %q", s.holding("hang boris"))
		}
		s.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
		close(s.resume)
		s.Advance(time.Minute)
		s.expectGone("a", "zelda")
		if got := s.graphql("a", `{ turns(handle: "support") { edges { node { completion { reply } } } } }`); !strings.Contains(got, "Re: hang boris") {
			t.Errorf("his mail has no reply: %s", got)
		}
	})
}

// A node that is cut off counts as dead. What it writes when it is back is removed too.
func TestErasureOutlastsANodeThatComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "hang", "hang")
		cut := s.nodes["b"].twin.Conn.Faults
		cut.CutOff(true)
		s.graphql("a", `mutation { erase(sender: "email:zelda@c.example", `+sagaReceipt+" }")
		s.Until(s.erased)
		chain := events.Mail{Handle: "support", ID: sagaID("zelda", "hang")}.ChainAt(s.waitedAt())
		late := events.EpisodeRecorded{Asked: "hang zelda", Outcome: events.OutcomeDone, Chains: []string{chain}}
		late.RowBody = events.RowBody{Handle: "support", Key: events.RowKey("late"), Origin: events.Origin{By: events.ByTurn, WorkKey: "late", Trust: events.TrustTold}}
		w, err := events.Encode(s.Subjects, events.Meta{ID: "late"}, late)
		if err == nil {
			_, err = s.Conn.Stream(events.StreamMemories).Append(t.Context(), w)
		}
		if err != nil {
			t.Fatal(err)
		}
		cut.CutOff(false)
		s.Until(func() bool { return s.nodes["b"].held() == 3 })
		s.Advance(time.Minute)
		s.expectGone("a", "zelda")
	})
}

func (s *sagaShop) waitedAt() uint64 {
	for _, r := range s.History(events.StreamFleet) {
		if e, _ := r.Event.(events.ErasureFound); len(e.Waiting) > 0 {
			return e.Waiting[0]
		}
	}
	return 0
}

func TestForgottenRowKeepsOnlyADigestOfItsScope(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "hello", "hello")
		tombstones := func() (n int) {
			for _, r := range s.History(events.StreamMemories) {
				if _, is := r.Event.(events.RowForgotten); is {
					n++
				}
			}
			return n
		}
		rows := s.graphql("a", `{ memory(handle: "support", kinds: [NOTE, EPISODE]) { edges { node { id } } } }`)
		for _, id := range regexp.MustCompile(`(note|episode)-\w+`).FindAllString(rows, -1) {
			s.mutate("a", fmt.Sprintf(`forgetMemory(handle: "support", id: %q, reason: "asked") { ... on Accepted { position } }`, id))
		}
		if left := s.holding("zelda"); len(left) > 0 || tombstones() != 2 {
			t.Errorf("%d tombstones of %s, and her name is in %q", tombstones(), rows, left)
		}
		s.write("boris", "support", "hello", "hello")
		his := regexp.MustCompile(`episode-\w+`).FindString(s.graphql("a", `{ memory(handle: "support", kinds: [EPISODE]) { edges { node { id } } } }`))
		s.mutate("a", fmt.Sprintf(`forgetMemory(handle: "support", id: %q, reason: "asked") { ... on Accepted { position } }`, his))
		s.expectLegal() // each has left a tombstone in TURNS too
		s.Conn.Stream(events.StreamWork).Purge(t.Context(), s.Subjects.Completions(), 1<<30)
		if s.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt); tombstones() != 1 { // his
			t.Errorf("%d tombstones are left", tombstones())
		}
	})
}

func (s *sagaShop) cancelledJobs() (n int) {
	for _, r := range s.History(events.StreamWork) {
		if c, _ := r.Event.(events.TurnCompleted); c.Detail != nil && c.Detail.Type == events.JobFinished && c.Outcome == events.OutcomeStopped {
			n++
		}
	}
	return n
}

// Mail that waited for a retry, and mail that a colleague sends late, leave the inbox without a turn.
func TestErasedMailLeavesTheInbox(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "fail", "fail")
		s.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
		chain := events.Mail{Handle: "support", ID: sagaID("zelda", "fail")}.ChainAt(s.waitedAt())
		s.write("zelda", "support", "late", "late", func(m *events.Mail) { m.Sender, m.Baggage.Chain = "", chain })
		s.Advance(20 * time.Second)
		cursors := s.History(events.StreamCursor, s.Subjects.Cursor("support", events.Inbox))
		_, _, cursor := cursors[0].Event.(events.CursorEvent).Cursor()
		done, _, _ := s.Op.Completed(t.Context(), "support", sagaID("zelda", "late"))
		if len(cursor.Open) > 0 || s.runs(sagaID("zelda", "late")) > 0 || done.Outcome != events.OutcomeStopped {
			t.Errorf("open: %+v; the late mail: %+v", cursor.Open, done)
		}
		s.expectGone("a", "zelda")
	})
}

func TestErasureRefusesASeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "seat")
		if got := s.graphql("a", `mutation { erase(sender: "support", `+sagaReceipt+" }"); !strings.Contains(got, "is a seat") || s.erased() {
			t.Errorf("got %s", got)
		}
		if got := s.mutate("a", `erase(sender: "email:nobody@c.example", `+sagaReceipt); !strings.Contains(got, `"done":true,"seats":[]`) {
			t.Errorf("got %s", got)
		}
	})
}
