package node_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/node"
)

const webChatKeys = "    web: {}\n    memory: {scope: sender}\n    budget: {turns: {day: 100}}\n    concurrency: 4\n"

// chatVisitor is the header that a visitor's browser sends.
type chatVisitor http.Header

func (d *frontDesk) newVisitor() chatVisitor {
	var pass struct{ Token string }
	got := d.node.Hooks.(*memoryListener).request("POST /chat/support/visitor", "", http.Header{})
	if err := json.Unmarshal([]byte(strings.TrimPrefix(got, "200 ")), &pass); err != nil {
		d.t.Fatal(got)
	}
	return chatVisitor{"Authorization": {"Bearer " + pass.Token}}
}

func (d *frontDesk) chat(v chatVisitor, text string) {
	h := http.Header(v).Clone()
	h.Set("Idempotency-Key", strings.ReplaceAll(text, " ", "-"))
	if got := d.node.Hooks.(*memoryListener).request("POST /chat/support/messages", `{"text":"`+text+`"}`, h); !strings.HasPrefix(got, "202") {
		d.t.Fatalf("%s got %s", text, got)
	}
	d.Advance(2 * time.Second)
}

// expectChat reloads the chat, and checks what it shows within five seconds: the seat's words, and the last state.
func (d *frontDesk) expectChat(v chatVisitor, want ...string) {
	d.t.Helper()
	r, _ := http.NewRequest(http.MethodGet, "http://localhost/chat/support/events", nil)
	r.Header = http.Header(v)
	resp, err := (&http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DialContext: d.node.Hooks.(*memoryListener).dial}}).Do(r)
	if err != nil {
		d.t.Fatal(err)
	}
	defer resp.Body.Close()
	var got, state []string
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		var e struct{ From, Text, State string }
		json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data: ")), &e)
		if e.From != "" && e.From != webchat.FromVisitor {
			got = append(got, e.Text)
		} else if e.State != "" {
			state = []string{"(" + e.State + ")"}
		}
	}
	if got = append(got, state...); !slices.Equal(got, want) {
		d.t.Errorf("the chat shows %q, want %q", got, want)
	}
}

func TestWebChatThroughJobsAndKills(t *testing.T) {
	atFrontDesk(t, webChatKeys, func(t *testing.T, d *frontDesk) {
		kim, lee := d.newVisitor(), d.newVisitor()
		d.chat(kim, "hello")
		d.chat(kim, "ask ada")
		d.chat(lee, "panic")
		d.node.twin.Conn.Faults.DropWrite(streams.Chats, d.Subjects.Prefix()+".chats.support.log.*", 10_000)
		d.decide(`answerJob(id: %q, text: "yes")`)
		d.Advance(2 * time.Second)
		d.expectChat(kim, "re: hello", slackNotice, "(idle)")
		d.failOver()
		d.Advance(30 * time.Second)
		d.chat(kim, "hello") // a repeat
		d.expectChat(kim, "re: hello", slackNotice, "re: yes")
		if len(d.ran()) != 4 {
			t.Errorf("%d turns, want 4", len(d.ran()))
		}

		d.chat(lee, "send")
		d.expectChat(lee, slackApology, slackNotice, "(person)")
		d.node.apply(t, []byte(frontDeskColleagues))
		d.Until(func() bool {
			_, err := d.node.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "gone"}, operation.RetireMailbox{Handle: "support", Now: true})
			return err == nil
		})
		if left, err := d.Conn.Stream(streams.Chats).Subjects(t.Context(), d.Subjects.Prefix()+".chats.support.>"); err != nil || len(left) > 0 {
			t.Errorf("a retired seat keeps %v, %v", left, err)
		}
	})
}

func TestWebChatOnANodeWithoutAPI(t *testing.T) {
	atFrontDesk(t, webChatKeys, func(t *testing.T, d *frontDesk) {
		dir := d.node.Secrets.Dir
		d.node = boot(t, d.Fleet, "edge", nil, func(g *node.Given) {
			g.API, g.Hooks, g.Secrets.Dir, g.Config.Node.Roles = nil, newMemoryListener(), dir, []string{"workers"}
		})
		d.Until(func() bool { return len(d.node.NotReady()) == 0 })
		kim := d.newVisitor()
		d.chat(kim, "hello")
		d.expectChat(kim, "re: hello")
	})
}
