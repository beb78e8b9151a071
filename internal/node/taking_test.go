package node_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/node"
)

// The node that is asked does not hold the seat.
func TestAModelKnowsWhatAPersonHasPromised(t *testing.T) {
	const (
		visitor = "web:support:visitor:zelda"
		doc     = `company: {name: Acme}
roles:
  - {handle: store, runner: {echo: {}}}
  - handle: support
    runner: {model: {prompt: Help.}}
    web: {origins: [https://shop.example]}
    memory: {scope: sender}
    budget: {turns: {day: 500}}
`
	)
	model := modeltest.New("", func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "At your service."} })
	whileWatched(t, doc, func(g *node.Given) {
		g.Runner, g.Chat = nil, model.Chat("m")
		g.Chat.Client.Transport = pacedModel{model}
	}, func(t *testing.T, w *watched) {
		d := &frontDesk{t: t, node: w.front}
		write := func(id, text string) {
			_, err := w.Op.Send(t.Context(), events.Mail{
				Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.ExternalNotification, Time: time.Now(), Sender: visitor,
				Conversation: visitor, Data: fmt.Appendf(nil, `{"text":%q}`, text), Baggage: events.Baggage{ReplyTo: visitor},
			})
			if err != nil {
				t.Fatal(err)
			}
			w.Advance(10 * time.Second)
		}
		do := func(verb, args, want string) {
			d.graphql(fmt.Sprintf(`mutation {%sConversation(handle: "support", conversation: %q %s) {... on Refused {code}}}`, verb, visitor, args), want)
		}
		do("take", "", "UNKNOWN_CONVERSATION")
		write("first", "Hello")
		do("take", "", ":{}")
		write("m", "It is torn")
		for _, follow := range []string{"true", "false"} {
			if got := w.front.stream(t, streamCompletion+"&wait=5s&follow="+follow, "", "").story(); !strings.Contains(got, "[waiting person]") {
				t.Errorf("with follow=%s a caller is shown %s", follow, got)
			}
		}

		promise := "You get a voucher. " + strings.Repeat("Really. ", 400) + "It is worth 20." // longer than memory keeps
		do("replyTo", `text: " "`, "BAD_ARGUMENTS")
		do("replyTo", fmt.Sprintf("text: %q", promise), ":{}")
		d.api("GET /seats/support/completions/m?follow=true&wait=5s", "", `200 .*You get a voucher`)
		write("last", "When?")
		var chat []webchat.Entry
		v, _ := webchat.ParseVisitor(visitor)
		_, err := (&webchat.Store{Broker: w.Conn}).Read(t.Context(), v, 0, func(e webchat.Entry) error { chat = append(chat, e); return nil })
		if len(chat) != 2 || chat[1].By != "Acme" { // the token has no name
			t.Errorf("the visitor got %.200v, %v", chat, err)
		}
		do("return", "", ":{}")
		d.api("GET /seats/support/completions/last?wait=1m", "", `200 .*At your service`)

		var read []string
		all := model.Requests()
		for _, m := range all[len(all)-1].Messages {
			read = append(read, m.Role+" "+strings.TrimSpace(m.Content))
		}
		want := regexp.MustCompile(`Hello.*\nassistant At your service.\nuser .*It is torn.*\nassistant \(I did not answer.*\n` +
			`user .*person_replied.*It is worth 20.*\nassistant \(\S+, a person of the company, wrote this.*\nuser .*When\?.*$`)
		if got := strings.Join(read, "\n"); len(all) != 2 || !want.MatchString(got) {
			t.Errorf("the model was asked %d times, last with\n%s", len(all), got)
		}
	})
}
