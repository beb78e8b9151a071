package node_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

const eraseZelda = `erase(sender: "zelda@c.example", ` + sagaReceipt

// keepSession stores a coding agent's session in one of her conversations.
func (s *sagaShop) keepSession(thread, text string) {
	s.t.Helper()
	group := blob.Group{Kind: blob.Sessions, Seat: "support", ID: "conversation:zelda-" + thread}
	if err := (&blob.Store{Broker: s.nodes["b"].twin.Conn}).Put(s.t.Context(), group, "session", []byte(text)); err != nil {
		s.t.Fatal(err)
	}
}

// awaitLateWrite lets a write that is 20 seconds late arrive.
func (s *sagaShop) awaitLateWrite(word string) {
	s.t.Helper()
	s.Advance(25 * time.Second)
	if len(s.holding(word)) == 0 {
		s.t.Fatal("nothing has arrived late")
	}
}

func TestErasureRemovesLateWritesAndSparesHerReturn(t *testing.T) {
	t.Parallel()
	for st, filter := range map[events.Stream]string{
		events.StreamTurns: ">", events.StreamMemories: "acme.memories.support.note.*", events.StreamDead: ">",
		events.StreamBlobs: "acme.blobs.*.*.*.*.*.head",
	} {
		inBubble(t, string(st), func(t *testing.T) {
			s := newSagaShop(t, 4, "sender")
			s.nodes["b"].twin.Conn.Faults.LandLate(st, filter, 1, 20*time.Second)
			s.write("zelda", "support", "meet", "meet apples")
			s.write("zelda", "support", "odd", "apples", func(m *events.Mail) { m.Type = "unknown" })
			s.keepSession("odd", "apples")
			s.mutate("a", eraseZelda)
			s.Advance(time.Second)

			s.write("zelda", "support", "meet", "meet pears", func(m *events.Mail) { m.ID = "again" })
			s.keepSession("meet", "pears")
			s.awaitLateWrite("apples")
			pears := s.holding("pears")
			s.Advance(45 * time.Second)

			s.expectGone("a", "apples")
			s.expectKept(pears, "pears")
			s.expectLegal()
			if got := s.graphql("b", `{ parkedMail(handle: "support") { edges { cursor } } }`); !strings.Contains(got, `"edges":[]`) {
				t.Errorf("VIOLATION: the views have her parked mail: %s", got)
			}
		})
	}
}

// Once its completion has expired, the id of a mail can be used again, and gives the same key of work.
func TestSearchForLateWritesSparesAReusedID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "meet", "meet apples")
		s.Advance(3 * time.Minute) // the broker drops a repeated id for two
		s.Conn.Stream(events.StreamWork).Purge(t.Context(), s.Subjects.Completions(), 1<<30)
		s.mutate("a", eraseZelda)

		s.write("zelda", "support", "meet", "meet pears")
		files := blob.Group{Kind: blob.Attachments, Seat: "support", ID: sagaID("zelda", "meet")}
		if err := (&blob.Store{Broker: s.Conn}).Put(t.Context(), files, "file", []byte("pears")); err != nil {
			t.Fatal(err)
		}
		pears := s.holding("pears")
		if s.runs(sagaID("zelda", "meet")) != 2 {
			t.Fatal("her new mail did not run")
		}
		s.Advance(70 * time.Second)
		s.expectKept(pears, "pears")
	})
}

// The driver dies before the search, or when it has removed the note and not yet told the seat's holder.
func TestSearchForLateWritesOutlastsItsDriver(t *testing.T) {
	t.Parallel()
	for _, step := range []int64{0, 2} {
		inBubble(t, fmt.Sprint(step), func(t *testing.T) {
			s := newSagaShop(t, 1, "sender")
			s.nodes["b"].twin.Conn.Faults.LandLate(events.StreamMemories, "acme.memories.support.note.*", 1, 20*time.Second)
			s.write("zelda", "support", "meet", "meet")
			s.mutate("a", eraseZelda)
			s.awaitLateWrite("zelda")

			driver := s.nodes["a"]
			s.onStep(func(n int64) {
				if n == step {
					driver.twin.Kill()
				}
			})
			(*s.atStep.Load())(0)
			s.Advance(time.Minute)
			s.start("a", s.doc+sagaArchive)
			s.Until(func() bool { return s.nodes["a"].held() == 1 })
			s.Advance(10 * time.Second)
			s.expectGone("a", "zelda")
		})
	}
}

func TestErasureRemovesALateEntryOfAWebChat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		visitor := webchat.Visitor{Seat: "support", ID: "42", User: true}
		conn := s.nodes["b"].twin.Conn
		say := func(text string) {
			entry := webchat.Entry{ID: text, From: webchat.FromVisitor, Text: text, At: time.Now()}
			if err := (&webchat.Store{Broker: conn}).Append(t.Context(), visitor, entry); err != nil {
				t.Fatal(err)
			}
			s.write("zelda", "support", text, "hello", func(m *events.Mail) { m.Sender = visitor.String() })
		}

		conn.Faults.LandLate(streams.Chats, ">", 1, 20*time.Second)
		say("apples")
		s.mutate("a", fmt.Sprintf("erase(sender: %q, %s", visitor, sagaReceipt))
		s.awaitLateWrite("apples")
		say("pears")
		pears := s.holding("pears")

		s.Advance(time.Minute)
		s.expectGone("a", "apples")
		s.expectKept(pears, "pears")
	})
}
