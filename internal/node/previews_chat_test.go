package node_test

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestTheNodesChatStreamsOnlyWhileWatched(t *testing.T) {
	model := modeltest.New("", func(r modeltest.Request) modeltest.Answer {
		if len(r.Messages) == 1 { // this request may be earlier than the watcher
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "recall", Args: `{"query":"order"}`}}}
		}
		return modeltest.Answer{Text: "It left today."}
	})
	const doc = `company: {name: Acme}
roles:
  - {handle: store, runner: {echo: {}}}
  - {handle: support, runner: {model: {prompt: Help.}}}
`
	whileWatched(t, doc, func(g *node.Given) {
		g.Runner, g.Chat = nil, model.Chat("m")
		g.Chat.Client.Transport = pacedModel{model}
	}, func(t *testing.T, w *watched) {
		mailTo(t, w.Fleet, "support", "unwatched")
		w.Advance(time.Minute)
		story, all := w.front.stream(t, streamMail, "m", `{}`).story(), model.Requests()
		streams := fmt.Sprint(all[0].Body["stream"], all[1].Body["stream"], all[3].Body["stream"])
		if streams != "<nil> <nil> true" || !regexp.MustCompile(`It left today.\[completion]$`).MatchString(story) {
			t.Errorf("requests asked for streams: %s; the caller got %s", streams, story)
		}
	})
}
