package chatstyle

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// heldCall is a call that has asked for a job.
type heldCall struct {
	job    string
	result int // index of the entry that says that it waits
}

const questionSent = "The question is sent, and the answer comes later."

// pauses match the stored results of a round that ended its turn. Released builds have stored the same texts. The group
// is the id of the job that holds the call. A rule's reason may be cut, and a server's error may begin alike.
var pauses = []struct {
	stored *lazy.Pattern
	text   string
}{
	{
		lazy.Regexp(`(?s)^error: approval required(?:.*: (job-\w+) )?.*resume\.state\.$`),
		"Not done yet: this call waits for a person's approval.",
	},
	{lazy.Regexp(`^\{"id":"(job-\w+)","next":"Stop now`), "No result yet: it comes later."},
	{lazy.Regexp(`^\{"id":"\w+","next":"Stop now`), questionSent},
	{
		lazy.Regexp(`^error: \S+ refused: this turn (?:is suspended on a job|has asked another seat), and is over`),
		"Not done, because another call had to wait first. Call it again if it is still needed.",
	},
}

// Waits reports whether Render would take a stored result for that of a call which had to wait. Only the node may write one.
func Waits(stored string) bool {
	for _, p := range pauses {
		if p.stored.MatchString(stored) {
			return true
		}
	}
	return false
}

// Escalated reports whether a call with that stored result has passed the conversation to a person.
func Escalated(call llm.FunctionCall, stored string) bool {
	return call.Function.Name == "escalate" && strings.HasPrefix(stored, `{"id":"job-`)
}

// pause rewords the last results, after which a turn has ended to wait. A program is told to stop there, which a model
// would take for a failure.
func (c *conversation) pause() {
	for i := len(c.entries) - 1; i >= 0 && c.entries[i].Role == llm.Tool; i-- {
		e := &c.entries[i]
		for _, p := range pauses {
			match := p.stored.FindStringSubmatch(e.stored)
			if match == nil {
				continue
			}
			e.Content = p.text
			if Escalated(e.call, e.stored) { // if the person replies, no other result ever comes
				e.Content = "The conversation was passed to a person."
			}
			if len(match) > 1 {
				c.held = append(c.held, heldCall{match[1], i})
			}
			break
		}
	}
}

// answered notes that a question which waited for approval was sent, if m is a colleague's answer to it. No model runs for
// that approval, so no message has its outcome.
func (c *conversation) answered(m mail) {
	if m.Type != events.A2AMessage || len(c.held) == 0 {
		return
	}
	last := len(c.held) - 1
	e := &c.entries[c.held[last].result]
	var asked, answer struct{ To, Question string }
	_ = json.Unmarshal([]byte(e.call.Function.Arguments), &asked) // other calls have other arguments
	_ = json.Unmarshal(unwrapped(m.Data), &answer)
	beginning, _, _ := strings.Cut(answer.Question, " "+shorten.Ellipsis) // an answer repeats a long question shortened
	if e.call.Function.Name == "ask" && asked.To == m.Sender && beginning != "" && strings.HasPrefix(asked.Question, beginning) &&
		c.lastUser() < c.held[last].result {
		e.Content, c.held = questionSent, c.held[:last]
	}
}

// holderOf returns the job under which a call waits for o. Questions that had to be approved still wait under their approval, since no
// model runs between the two jobs.
func (c *conversation) holderOf(o outcome) string {
	if len(o.Answers) == 0 || slices.ContainsFunc(c.held, func(h heldCall) bool { return h.job == o.Job }) {
		return o.Job
	}

	for _, h := range c.held {
		var asked struct{ Questions []answer }
		call := c.entries[h.result].call.Function
		_ = json.Unmarshal([]byte(call.Arguments), &asked) // other calls have other arguments
		if call.Name == "ask_all" && slices.EqualFunc(asked.Questions, o.Answers, func(q, a answer) bool { return q.To == a.To && q.Question == a.Question }) {
			return h.job
		}
	}

	return o.Job
}

// resume gives a job's outcome to the call that waits for it. It reports false if there is no such call.
func (c *conversation) resume(m llm.ChatMessage, l line, o outcome) bool {
	held := c.holderOf(o)
	waits := func(h heldCall) bool { return h.job == held }
	var h *heldCall
	for _, one := range c.held {
		if waits(one) {
			h = &one
		}
	}
	if h == nil {
		return false
	}
	c.held = slices.DeleteFunc(c.held, waits)
	text, images := o.result()
	result := passage{o.remarks(), text}
	// A turn that joined the job has been read as waiting by the turn that resumed it, and so must stay as it is.
	asked, last := c.lastUser(), len(c.entries)-1
	if asked < h.result && c.entries[last].Content == Paused && !slices.ContainsFunc(o.Joined.Events, c.entries[asked].has) {
		if l.Now.Sub(c.now) > long {
			result.context = append(c.clock(l), result.context...)
		}
		c.entries = c.entries[:last]
		e := &c.entries[asked]
		c.brief(e, l)
		e.Files = slices.Concat(e.Files, m.Files)
		e.mail = append(e.mail, c.joined(o, l.Now)...)
		r := &c.entries[h.result]
		r.Content, r.Images, r.stored = result.String(), images, ""
		return true
	}
	call := c.entries[h.result].call
	call.ID = events.DigestAll("resumed", o.Job)[:9] // Mistral takes nine letters and digits
	e := entry{ChatMessage: m, ids: []string{l.Events[0].ID}, opening: c.opening(l)}
	e.mail = append([]passage{{context: []string{"An earlier call, which waited, now has its result."}}}, c.joined(o, l.Now)...)
	c.brief(&e, l)
	c.entries = append(c.entries,
		e,
		entry{ChatMessage: llm.ChatMessage{Role: llm.Assistant, Calls: []llm.FunctionCall{call}}},
		entry{ChatMessage: llm.ChatMessage{Role: llm.Tool, CallID: call.ID, Content: result.String(), Images: images}},
	)
	return true
}

// lastUser returns the index of the last entry that has mail.
func (c *conversation) lastUser() int {
	i := len(c.entries) - 1
	for i > 0 && len(c.entries[i].ids) == 0 {
		i--
	}
	return i
}

func (e entry) has(m mail) bool { return slices.Contains(e.ids, m.ID) }

// joined returns the mail that has asked for the same job meanwhile, unless the history has it.
func (c *conversation) joined(o outcome, now time.Time) (all []passage) {
	for _, m := range o.Joined.Events {
		if !c.shown[m.ID] && m.Type != events.JobFinished {
			all = append(all, c.describe(m, now)...)
		}
	}
	if len(all) > 0 && len(o.Joined.Calls) > 0 {
		all = append(all, passage{context: list("You have made these calls for that already:", o.Joined.Calls, pastCall.line)})
	}
	return all
}
