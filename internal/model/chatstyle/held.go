package chatstyle

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/openai"
)

// heldCall is a call that has asked for a job.
type heldCall struct {
	call   openai.FunctionCall
	result int // index of the entry that says that it waits
}

// pauses match the stored results of a round that ended its turn. Released builds have stored the same texts.
var pauses = []struct {
	stored *regexp.Regexp
	held   bool
	text   string
}{
	{regexp.MustCompile(`^error: approval required`), true, "Not done yet: this call waits for a person's approval."},
	{regexp.MustCompile(`^\{"id":"job-\w+","next":"Stop now`), true, "No result yet: it comes later."},
	{regexp.MustCompile(`^\{"id":"\w+","next":"Stop now`), false, "The question is sent, and the answer comes later."},
	{
		regexp.MustCompile(`^error: \S+ refused: this turn (is suspended on a job|has asked another seat), and is over`), false,
		"Not done, because another call had to wait first. Call it again if it is still needed.",
	},
}

// pause rewords the last results, after which a turn has ended to wait. A program is told to stop there, which a model
// would take for a failure.
func (c *conversation) pause() {
	answer := len(c.entries) - 1
	for answer > 0 && c.entries[answer].Role == openai.Tool {
		answer--
	}
	for i := answer + 1; i < len(c.entries); i++ {
		e, calls := &c.entries[i], c.entries[answer].Calls
		at := slices.IndexFunc(calls, func(call openai.FunctionCall) bool { return call.ID == e.CallID })
		for _, p := range pauses {
			if at < 0 || !p.stored.MatchString(e.stored) {
				continue
			}
			if e.Content = p.text; p.held {
				c.held = append(c.held, heldCall{calls[at], i})
			}
			break
		}
	}
}

// resume gives a job's outcome to the call that waits for it. It reports false if there is no such call.
func (c *conversation) resume(m openai.ChatMessage, l line, o outcome) bool {
	waits := func(h heldCall) bool { return strings.Contains(c.entries[h.result].stored, o.Job) }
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
		e.background, e.Files = c.background(l), slices.Concat(e.Files, m.Files)
		e.mail = append(e.mail, c.joined(o, l.Now)...)
		c.entries[h.result].Content, c.entries[h.result].Images = result.String(), images
		return true
	}
	call := h.call
	call.ID = events.DigestAll("resumed", o.Job)[:9] // Mistral takes nine letters and digits
	mail := append([]passage{{context: []string{"An earlier call, which waited, now has its result."}}}, c.joined(o, l.Now)...)
	c.entries = append(c.entries,
		entry{ChatMessage: m, ids: []string{l.Events[0].ID}, opening: c.clock(l), background: c.background(l), mail: mail},
		entry{ChatMessage: openai.ChatMessage{Role: openai.Assistant, Calls: []openai.FunctionCall{call}}},
		entry{ChatMessage: openai.ChatMessage{Role: openai.Tool, CallID: call.ID, Content: result.String(), Images: images}},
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
