package chatapi

import (
	"net/http"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// Rule stands between text that the seat has discarded and the text that replaces it.
const Rule = "\n\n---\n\n"

// Transcript turns previews, which can be discarded, into text that only grows. Text that is written again, as after a
// crash, is not repeated. Other text follows a Rule. So what follows the last Rule is in the end the reply.
type Transcript struct {
	shown strings.Builder // since the last Rule
	again int             // how much of shown the seat has written since it last began
}

// Reset notes that the seat begins anew.
func (t *Transcript) Reset() { t.again = 0 }

// Add takes a piece of the seat's text, and returns what is to be sent.
func (t *Transcript) Add(piece string) string {
	shown := t.shown.String()
	ahead, same := shown[t.again:], shown[:t.again]
	if strings.HasPrefix(ahead, piece) {
		t.again += len(piece)
		return ""
	}
	news, agrees := strings.CutPrefix(piece, ahead)
	if !agrees {
		t.shown.Reset()
		news = same + piece
	}
	t.shown.WriteString(news)
	if t.again = t.shown.Len(); !agrees {
		return Rule + news
	}
	return news
}

// End returns what is still to be sent of the reply. Runners trim their replies, so space at the ends is no difference.
func (t *Transcript) End(reply string) string {
	shown := strings.TrimLeftFunc(t.shown.String(), unicode.IsSpace)
	rest, agrees := strings.CutPrefix(strings.TrimLeftFunc(reply, unicode.IsSpace), shown)
	switch {
	case shown == "":
		return reply
	case agrees:
		return rest
	case strings.TrimSpace(reply) == strings.TrimSpace(shown):
		return ""
	}
	return Rule + reply
}

// stream answers with chunks. The status has been sent by then, so an error is the last event, which SDKs raise.
func (h Handler) stream(w http.ResponseWriter, r *http.Request, c completion) {
	write, end := h.Node.Stream(w, r)
	defer end()
	var gone error
	send := func(data []byte) {
		if gone == nil {
			gone = write("data: " + string(data) + "\n\n")
		}
	}
	chunk := func(delta object, finish any) object {
		return c.frame("chat.completion.chunk", object{"delta": delta, "finish_reason": finish})
	}
	say := func(text string) {
		if text != "" {
			send(adapter.JSON(chunk(object{"content": text}, nil)))
		}
	}
	send(adapter.JSON(chunk(object{"role": "assistant", "content": ""}, nil)))
	var t Transcript
	progress, err := h.watch(r.Context(), c.ref, func(e preview.Event) error {
		switch e.Kind {
		case preview.Text:
			say(t.Add(e.Text))
		case preview.Reset:
			t.Reset()
		case preview.Step, preview.Waiting: // the protocol has no place for them
		}
		return gone
	})
	if gone != nil {
		return
	}
	text, problem := c.reply(progress)
	if err != nil {
		problem = h.interrupted(r.Context(), c, err)
	}
	if problem != nil {
		send(adapter.JSON(errorOf(problem)))
		return
	}
	say(t.End(text))
	last := chunk(object{}, "stop")
	if progress.Wait != nil {
		last["waiting"] = progress.Wait
	}
	send(adapter.JSON(last))
	if c.streamUsage {
		last["choices"], last["usage"] = []object{}, h.usage(r.Context(), c)
		send(adapter.JSON(last))
	}
	send([]byte("[DONE]"))
}
