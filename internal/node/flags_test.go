package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

// lastReply returns the id of the newest entry that the agent has written to a visitor.
func (d *frontDesk) lastReply(conversation string) (id string) {
	v, _ := webchat.ParseVisitor(conversation)
	_, err := (&webchat.Store{Broker: d.Conn}).Read(d.t.Context(), v, 0, func(e webchat.Entry) error {
		if e.From == webchat.FromAgent {
			id = e.ID
		}
		return nil
	})
	if err != nil {
		d.t.Fatal(err)
	}
	return id
}

func (d *frontDesk) mark(v chatVisitor, id, mark, wantStatus string) {
	d.t.Helper()
	body := fmt.Sprintf(`{"id":%q,"mark":%q}`, id, mark)
	if got := d.node.Hooks.(*memoryListener).request("POST /chat/support/feedback", body, http.Header(v).Clone()); !strings.HasPrefix(got, wantStatus) {
		d.t.Fatalf("%s got %s, want %s", body, got, wantStatus)
	}
}

func TestAVisitorsMarkFromTheChatToHerErasure(t *testing.T) {
	atFrontDesk(t, webChatKeys, func(t *testing.T, d *frontDesk) {
		const flagged = `{ flaggedConversations { edges { node { conversation } } } }`
		kim, lee := d.newVisitor(), d.newVisitor()
		d.chat(kim, "ask ada")
		d.decide(`answerJob(id: %q, text: "yes")`) // so the reply answers the job's result, and not her mail
		d.Advance(2 * time.Second)
		hers := d.graphql(`{ findConversations { edges { node { conversation } } } }`, `"(web:[^"]+)"`)[1]
		d.chat(lee, "hello")
		d.graphql(flagged, `"edges":\[\]`)

		d.mark(lee, d.lastReply(hers), "bad", "404")
		d.mark(kim, d.lastReply(hers), "bad", "204")
		d.failOver()
		d.graphql(flagged, `"edges":\[{"node":{"conversation":"`+hers+`"}}\]`)
		ofHers := func(fields string) string {
			return fmt.Sprintf(`{ conversation(handle: "support", conversation: %q) { %s } }`, hers, fields)
		}
		mail := d.graphql(ofHers(`messages { author eventId }`), `"AGENT","eventId":"([^"]+)"`)[1]
		note := fmt.Sprintf(`mutation { flagReply(handle: "support", eventId: %q, note: "Kim is cross") { by } }`, mail)
		d.graphql(note, `"by":"ops"`)
		d.graphql(ofHers(`flags { eventId kind }`), fmt.Sprintf(`\[{"eventId":%q,"kind":"BAD"},{"eventId":%[1]q,"kind":"NOTED"}\]`, mail))

		d.graphql(fmt.Sprintf(`mutation { erase(sender: %q, reason: "asked") { done found { place count } } }`, hers), `"done":true.*{"place":"flags","count":2}`)
		if left, err := d.Conn.Stream(streams.Chats).Subjects(t.Context(), d.Subjects.Prefix()+".chats.*.flag.>"); err != nil || len(left) > 0 {
			t.Errorf("her erasure leaves %v, %v", left, err)
		}
		d.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, note), `200 .*unknown_reply`, "Content-Type", "application/json")
	})
}

func (s *sagaShop) note(who, thread string) {
	s.t.Helper()
	s.mutate("a", fmt.Sprintf(`flagReply(handle: "support", eventId: %q, note: "curt to %s") { kind }`, sagaID(who, thread), who))
}

func TestNotesAreExportedAndErased(t *testing.T) {
	for name, erase := range map[string]string{"sender": `sender: "zelda@c.example"`, "conversation": `conversation: "zelda-first"`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSagaShop(t, 4, "sender")
				for _, who := range []string{"zelda", "boris"} {
					s.write(who, "support", "first", "hello")
					s.note(who, "first")
				}
				files, summary := s.exportSender("zelda@c.example")
				if records := files["records.json"]; !strings.Contains(records, "curt to zelda") || strings.Contains(records, "boris") || summary.Written[streams.Flags] != 1 {
					t.Errorf("her export has %v: %s", summary.Written, records)
				}
				s.mutate("b", `erase(`+erase+`, `+sagaReceipt)
				s.Until(s.erased)
				if hers, his := s.holding("curt to zelda"), s.holding("curt to boris"); len(hers) != 0 || len(his) != 1 {
					t.Errorf("her note is in %q, and his in %q", hers, his)
				}
				s.expectLegal()
			})
		})
	}
}

// A note may name anybody in its conversation, so it is shown to none of them, and is erased with any.
func TestANoteInASharedConversation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "conversation")
		for _, who := range []string{"zelda", "boris"} {
			s.write(who, "support", "both", "hello", func(m *events.Mail) { m.Conversation = "thread" })
		}
		s.note("boris", "both")
		if files, summary := s.exportSender("zelda@c.example"); strings.Contains(files["records.json"], "curt") || summary.Shared[streams.Flags] != 1 {
			t.Errorf("her export counts %v as shared, and has %s", summary.Shared, files["records.json"])
		}
		s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
		s.Until(s.erased)
		if left := s.holding("curt to"); len(left) > 0 {
			t.Errorf("the note is still in %q", left)
		}
	})
}
