package node_test

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

func (s *sagaShop) expectAnswer(node, query, want string) string {
	s.t.Helper()
	got := s.graphql(node, query)
	if !strings.Contains(got, want) {
		s.t.Errorf("%s: got %s, want %s", query, got, want)
	}
	return got
}

func TestBlockASender(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const send = `mutation { sendMessage(handle: "support", type: "task_assigned", data: {}, sender: {platform: "email", id: "zelda@c.example"}) { id } }`
		s := newSagaShop(t, 4, "sender")
		s.mutate("a", `pauseSeat(handle: "support", reason: "closed") { ... on Accepted { position } }`)
		s.Advance(time.Second) // until the holder has read the pause
		s.write("zelda", "support", "waits", "hello")
		s.write("boris", "support", "waits", "hello")
		for range 2 {
			s.expectAnswer("a", `mutation { blockSender(id: "Zelda@C.example") { blocked } }`, `"blocked":true`)
		}
		s.expectAnswer("a", `mutation { blockSender(id: "support") { blocked } }`, "it is a seat")
		s.expectAnswer("a", send, "sender_blocked")
		s.mutate("a", `resumeSeat(handle: "support", reason: "open") { ... on Accepted { position } }`)
		s.Advance(time.Minute)
		if hers, his := s.runs(sagaID("zelda", "waits")), s.runs(sagaID("boris", "waits")); hers != 0 || his != 1 {
			t.Errorf("her mail ran %d times, and his %d", hers, his)
		}

		// The block outlasts her erasure, and has nothing of her.
		s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
		s.expectGone("b", "zelda")
		s.expectAnswer("b", send, "sender_blocked")
		s.expectAnswer("b", `{ senderBlock(id: "email:boris@c.example") { blocked by } }`, `{"blocked":false,"by":null}`)
		list := s.expectAnswer("b", `{ senderBlocks { digest blocked } }`, `"blocked":true}]`)

		digest := regexp.MustCompile(`[0-9a-f]{32}`).FindString(list)
		s.expectAnswer("b", fmt.Sprintf(`mutation { unblockSender(id: %q) { blocked } }`, digest), `"blocked":false`)
		s.expectAnswer("b", send, `{"data":{"sendMessage"`)
		if n := strings.Count(s.export("b"), ".fleet.block."+digest); n != 2 {
			t.Errorf("the event log has %d events of the block, want two", n)
		}
		s.expectLegal()
	})
}

// exportSender returns the files of a sender's export by name, and its summary.
func (s *sagaShop) exportSender(id string) (files map[string]string, summary finder.Summary) {
	s.t.Helper()
	h := http.Header{"Authorization": {"Bearer " + memoryToken}}
	got := s.nodes["a"].API.Listener.(*memoryListener).request("POST /senders/export", fmt.Sprintf(`{"id":%q}`, id), h)
	body := strings.TrimPrefix(got, "200 ")
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		s.t.Fatalf("%v: %.200q", err, got)
	}
	files = map[string]string{}
	for _, f := range archive.File {
		r, err := f.Open()
		if err != nil {
			s.t.Fatal(err)
		}
		data, _ := io.ReadAll(r)
		files[f.Name] = string(data)
	}
	if err := json.Unmarshal([]byte(files[finder.SummaryFile]), &summary); err != nil || !json.Valid([]byte(files["records.json"])) {
		s.t.Fatalf("the export is not JSON (%v): %q", err, files)
	}
	return files, summary
}

func TestExportASender(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 4, "seat")
		s.spread("zelda", "boris")
		files, summary := s.exportSender("ZELDA@c.example")
		for _, want := range []string{"Heard: meet zelda", "Re: about zelda", "later zelda", "odd zelda", `"args":{"Order":"zelda....`} {
			if !strings.Contains(files["records.json"], want) {
				t.Errorf("her records lack %q", want)
			}
		}
		if got := files["files/1/zelda.txt"]; got != "A file of zelda" || len(summary.Files) != 1 {
			t.Errorf("her file has %q, and the summary lists %v", got, summary.Files)
		}
		if strings.Contains(fmt.Sprint(files), "boris") {
			t.Error("her export names him")
		}
		dryRun := s.mutate("a", `erase(sender: "zelda@c.example", dryRun: true, `+sagaReceipt)
		for _, p := range streams.Places {
			n := summary.Written[p.Name]
			if counted := strings.Contains(dryRun, fmt.Sprintf(`{"place":%q,"count":%d}`, p.Name, n)); !counted && (n > 0 || strings.Contains(dryRun, `"`+p.Name+`"`)) {
				t.Errorf("the export has %d of %s, and a dry run finds %s", n, p.Name, dryRun)
			}
		}

		s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
		s.Until(s.erased)
		if files, summary = s.exportSender("zelda@c.example"); len(summary.Written) > 0 || strings.Contains(files["records.json"], "zelda") {
			t.Errorf("after her erasure the export has %v: %s", summary.Written, files["records.json"])
		}
	})
}

func TestExportOnlyCountsWhatIsShared(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "conversation")
		together := func(m *events.Mail) { m.Conversation = "thread" }
		s.write("zelda", "support", "alone", "first", together)
		s.mutate("a", `pauseSeat(handle: "support", reason: "closed") { ... on Accepted { position } }`)
		s.Advance(time.Second) // until the holder has read the pause
		s.write("zelda", "support", "both", "tell billing second", together)
		s.write("boris", "support", "both", "third", together)
		s.mutate("a", `resumeSeat(handle: "support", reason: "open") { ... on Accepted { position } }`)
		s.Advance(time.Minute)
		files, summary := s.exportSender("zelda@c.example")
		if records := files["records.json"]; !strings.Contains(records, "Re: first zelda") || strings.Contains(records, "boris") {
			t.Errorf("her records are %s", records)
		}
		if summary.Written[streams.Records] != 1 || summary.Shared[streams.Records] != 2 {
			t.Errorf("the export has %v, and leaves out %v", summary.Written, summary.Shared)
		}
	})
}

// take gives the conversation "thread" of support to ada.
func (s *sagaShop) take() {
	s.t.Helper()
	s.expectAnswer("a", `mutation { takeConversation(handle: "support", conversation: "thread", for: "ada") { __typename ... on Refused { message } } }`, "Accepted")
}

func inThread(m *events.Mail) { m.Conversation, m.Baggage.ReplyTo = "thread", "callback:desk" }

func TestExportAndErasureReachATakenConversation(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"seat", "sender", "conversation"} {
		inBubble(t, scope, func(t *testing.T) {
			s := newSagaShop(t, 1, scope)
			files := attach.Store{Blobs: &blob.Store{Broker: s.Conn}}
			s.write("zelda", "support", "1", "before", inThread)
			s.take()
			s.write("zelda", "support", "2", "answered", inThread)
			s.expectAnswer("a", `mutation { replyToConversation(handle: "support", conversation: "thread", text: "Dear zelda") { __typename ... on Refused { message } } }`, "Accepted")
			s.write("zelda", "support", "3", "waiting", inThread, func(m *events.Mail) {
				if err := files.Add(t.Context(), m, "zelda.txt", "text/plain", strings.NewReader("A file of zelda")); err != nil {
					t.Fatal(err)
				}
			})
			exported, summary := s.exportSender("zelda@c.example")
			for _, want := range []string{"before zelda", "answered zelda", "Dear zelda", "waiting zelda"} {
				if !strings.Contains(exported["records.json"], want) {
					t.Errorf("her records lack %q", want)
				}
			}
			if len(summary.Shared) > 0 || exported["files/1/zelda.txt"] != "A file of zelda" {
				t.Errorf("the export leaves out %v, and has the files %v", summary.Shared, summary.Files)
			}
			s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
			s.Until(s.erased)
			s.Advance(time.Minute)
			s.expectGone("a", "zelda")
			if n := s.runs(sagaID("zelda", "3")); n > 0 {
				t.Errorf("her kept mail ran %d times", n)
			}
		})
	}
}

func TestErasingOneOfATakenConversationSparesTheOther(t *testing.T) {
	t.Parallel()
	for _, order := range [][]string{{"zelda", "boris"}, {"boris", "zelda"}} {
		inBubble(t, order[0]+" first", func(t *testing.T) {
			s := newSagaShop(t, 1, "conversation")
			together := func(m *events.Mail) { m.Conversation = "thread" } // a reply that cannot be posted would hold the next turn up
			s.write(order[0], "support", "1", "before", together)
			s.take()
			for _, who := range order {
				s.write(who, "support", "2", "waiting", inThread)
			}
			if exported, summary := s.exportSender("zelda@c.example"); summary.Shared[streams.Jobs] != 1 || strings.Contains(fmt.Sprint(exported), "boris") {
				t.Errorf("her export leaves out %v, and has %s", summary.Shared, exported)
			}
			s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
			s.Until(s.erased)
			s.Advance(time.Minute)
			s.expectGone("a", "zelda")
			if s.runs(sagaID("boris", "2")) > 0 { // it would have read her turns, which were not removed yet
				t.Error("his mail ran although a person had the conversation")
			}
			s.expectAnswer("a", `mutation { returnConversation(handle: "support", conversation: "thread") { __typename } }`, "Accepted")
			s.Advance(time.Minute)
			if hers, his := s.runs(sagaID("zelda", "2")), s.runs(sagaID("boris", "2")); hers != 0 || his != 1 {
				t.Errorf("her kept mail ran %d times, and his %d", hers, his)
			}
		})
	}
}

func TestAReplyToOneCustomerOutlastsTheErasureOfAnother(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "conversation")
		s.nodes["a"].apply(t, []byte(strings.Replace(s.doc+sagaArchive, "approve:", "web: {origins: [https://shop.example]}, budget: {turns: {day: 50}}, approve:", 1)))
		s.Advance(s.TTL)

		s.write("zelda", "support", "1", "before", func(m *events.Mail) { m.Conversation = "thread" })
		s.take()
		s.write("zelda", "support", "2", "waiting", inThread)
		s.write("boris", "support", "2", "waiting", inThread, func(m *events.Mail) { m.Baggage.ReplyTo = "web:support:visitor:boris" })
		s.expectAnswer("a", `mutation { replyToConversation(handle: "support", conversation: "thread", text: "Dear boris") { __typename } }`, "Accepted")
		s.Advance(time.Second)

		s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt)
		s.Until(s.erased)
		s.Advance(time.Minute)
		s.expectGone("a", "zelda")
		s.expectAnswer("a", `{ conversation(handle: "support", conversation: "thread") { messages { author text } } }`, `{"author":"PERSON","text":"Dear boris"}`)
		s.expectAnswer("a", `{ findConversations(search: "Dear") { edges { node { conversation } } } }`, "thread")
	})
}
