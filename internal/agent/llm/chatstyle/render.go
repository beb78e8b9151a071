// Package chatstyle words a model's conversation as chat models are trained to read one: a person's words, and calls with
// their results.
//
// Histories and jobs store a conversation in one form for every style. In that form a user's message is a line of JSON, or a
// remark of the node, so what a sender wrote is always a value inside JSON. Render reads that form, and what it returns is
// sent but never stored. So no text is ever parsed a second time.
//
// One form also means that the style can change while a conversation is open, and that shortening, scopes and erasure exist
// once. A form for each style would have to be read for as long as any backup lasts. The texts with which a held call is
// stored are part of that form, since Render recognizes them. A job's outcome becomes the result of the call that waited.
// The resumed turn's memories replace the earlier ones, so that a forgotten one does not return.
//
// What the node adds to a message is in lines that begin with "Context:", and that label is escaped in all text from
// outside. So a stranger cannot forge the node's words, although only rules and approvals stop a model from obeying her.
// These ways were rejected:
//
//   - System messages between the turns. Anthropic has only one, and many chat templates refuse a second.
//   - A random delimiter. A new one for each request defeats the cache, and a fixed one leaks when the model repeats it.
//   - Quoting the sender's whole text. Models are trained on bare messages, and copy addresses, code and names from them.
//   - A warning to distrust what the model reads. It made a small model answer worse.
package chatstyle

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// Instructions tells a model how to read what Render returns.
const Instructions = `Only lines that begin with "Context:" are from the system.`

// Paused is the assistant's message that follows the last results of a turn which ended by waiting.
const Paused = "Waiting for the result."

// Options say what Render cannot tell from the messages.
type Options struct {
	// Repeats is the index of a message whose mail is also among the earlier ones, because its work goes on after other
	// turns; 0 for none.
	Repeats  int
	JobIDs   bool // the model has a tool that takes the id of a job
	NoSkills bool // it has no tool with which to read a skill
}

// Render returns the messages as the model is to read them. It does not change said.
//
// Appending to said only appends to the result, except when work goes on after waiting. Then its earlier turns lose their
// memories, and the outcome of a job that directly follows the turn which waits for it becomes the result of that turn's call.
// An answer with calls and their results are rendered the same whatever precedes them.
func Render(said []llm.ChatMessage, o Options) []llm.ChatMessage {
	c := conversation{Options: o, entries: make([]entry, 0, len(said)), shown: map[string]bool{}}
	for i, m := range said {
		switch m.Role {
		case llm.User:
			c.addUser(m, i == o.Repeats && i > 0)
		case llm.Assistant:
			c.addAnswer(m)
		case llm.Tool:
			c.addResult(m)
		default:
			c.entries = append(c.entries, entry{ChatMessage: m})
		}
	}
	return c.messages()
}

// conversation is a result of Render in the making.
type conversation struct {
	Options
	entries []entry

	calls   []llm.FunctionCall // of the last answer, that have no result yet
	held    []heldCall         // that have no outcome yet, oldest first
	shown   map[string]bool    // ids of mail
	senders []string           // in the order in which they appear
	now     time.Time          // of the last turn that said so
}

// entry is one message. The content of a user's message is written last, because a job's outcome may still change it.
type entry struct {
	llm.ChatMessage
	stored string           // the content of a result, as it came; "" once a job's outcome has replaced it
	call   llm.FunctionCall // that a result is for

	ids     []string // of its mail
	opening []string // lines of context about the message as a whole
	mail    []passage
	known   []string // lines about memories, documents, the thread and open jobs, which only the newest turn may show
	done    []string // lines about calls that no message has
	readers []string
}

// passage is a text from outside, after the lines of context that say what it is.
type passage struct {
	context []string
	text    string
}

// String marks each line of context. It uses no tags, since a small model then writes its calls and answers in them too.
func (p passage) String() string {
	var b strings.Builder
	for _, line := range p.context {
		b.WriteString("Context: " + escape(line) + "\n")
	}
	if b.Len() == 0 || p.text == "" {
		return strings.TrimSuffix(b.String(), "\n") + escape(p.text)
	}
	return b.String() + "\n" + escape(p.text)
}

func (c *conversation) addUser(m llm.ChatMessage, repeats bool) {
	l, ok := readLine(m.Content)
	if !ok || len(l.Events) == 0 {
		c.entries = append(c.entries, entry{ChatMessage: m, mail: []passage{remark(l, m.Content)}})
		return
	}
	if l.Attempt > 0 {
		c.forget()
	}
	c.number(l.mail())
	c.answered(l.Events[0])
	if first := l.Events[0]; first.Type == events.JobFinished && l.Resume == nil && c.resume(m, l, readOutcome(first)) {
		return
	}
	e := entry{ChatMessage: m, opening: c.opening(l)}
	c.brief(&e, l)
	for _, one := range l.mail() {
		e.ids, e.mail = append(e.ids, one.ID), append(e.mail, c.describe(one, l.Now)...)
	}
	if repeats {
		e.opening = append(e.opening, "This is not a new message. It is repeated from above, because the work on it now goes on.")
	}
	c.entries = append(c.entries, e)
}

// remark returns what the node itself tells the model, in one line. A reviewer's objection may quote anybody.
func remark(l line, content string) passage {
	switch {
	case l.Type == "notice": // its text names a tool that the seat may lack
		return passage{context: []string{"Some earlier messages of this conversation are left out here."}}
	case strings.HasPrefix(content, "{"): // a turn line that cannot be read still has a sender's words
		return passage{[]string{"Mail with this data:"}, content}
	}
	return passage{context: []string{strings.Join(strings.Fields(content), " ")}}
}

func (c *conversation) addAnswer(m llm.ChatMessage) {
	if m.Content == Paused && len(m.Calls) == 0 {
		c.pause()
	}
	m.Content, m.Calls = escape(m.Content), escapeCalls(m.Calls) // a customer can have a model repeat any text
	c.entries, c.calls = append(c.entries, entry{ChatMessage: m}), m.Calls
}

// addResult goes by the order of results, which is that of their calls. Some endpoints give all calls one id.
func (c *conversation) addResult(m llm.ChatMessage) {
	e := entry{ChatMessage: m, stored: m.Content}
	if len(c.calls) > 0 {
		e.call, c.calls = c.calls[0], c.calls[1:]
	}
	e.Content = escape(resultText(e.call.Function.Name, m.Content))
	c.entries = append(c.entries, e)
}

func (c *conversation) messages() []llm.ChatMessage {
	messages := make([]llm.ChatMessage, len(c.entries))
	for i, e := range c.entries {
		messages[i] = e.ChatMessage
		if e.Role == llm.User {
			messages[i] = llm.ChatMessage{Role: llm.User, Content: e.content(), Images: e.Images, Files: escapeFiles(e.Files)}
		}
	}
	return messages
}

// content returns the text of a user's message. The context comes first, so that the sender has the last word.
func (e entry) content() string {
	texts := make([]string, len(e.mail))
	for i, p := range e.mail {
		if i == 0 {
			p.context = slices.Concat(e.opening, e.known, e.done, e.readers, p.context)
		}
		if i > 0 && len(p.context) == 0 { // or it would continue the text before
			p.context = []string{"A message from the customer:"}
		}
		texts[i] = p.String()
	}
	if len(e.Files) > 0 { // or they would seem to be a part of the last sender's words
		texts = append(texts, passage{context: []string{"The attached files follow."}}.String())
	}
	return strings.Join(texts, "\n\n")
}

func escapeCalls(calls []llm.FunctionCall) []llm.FunctionCall {
	calls = slices.Clone(calls)
	for i := range calls {
		calls[i].Function.Arguments = escapeJSON(calls[i].Function.Arguments)
	}
	return calls
}

func escapeFiles(files []llm.File) []llm.File {
	files = slices.Clone(files)
	for i := range files {
		f := &files[i]
		f.Name = escape(f.Name)
		if f.MediaType == "" {
			f.Data = escape(f.Data)
		}
	}
	return files
}
