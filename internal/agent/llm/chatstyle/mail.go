package chatstyle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// long is the delay from which a model is told that time has passed within one piece of work.
const long = time.Hour

// opening returns the lines of context with which a turn begins.
func (c *conversation) opening(l line) []string {
	if l.Notice == "" {
		return c.clock(l)
	}
	return append(c.clock(l), l.Notice)
}

// clock returns the line of context with the time of a turn.
func (c *conversation) clock(l line) []string {
	if c.now = l.Now; c.now.IsZero() {
		c.now = l.Events[0].Time
	}
	if c.now.IsZero() {
		return nil
	}
	return []string{"it is " + moment(c.now) + "."}
}

func moment(t time.Time) string {
	return strings.TrimSuffix(t.Format("Monday, 2 January 2006, 15:04 UTC-07:00"), "+00:00")
}

// describe returns one mail as the model reads it. now may be zero.
func (c *conversation) describe(m mail, now time.Time) []passage {
	c.shown[m.ID] = true
	if m.Type == events.JobFinished {
		o := readOutcome(m)
		return append(c.joined(o, now), passage{append([]string{o.subject() + " has this outcome:"}, o.remarks()...), o.text()})
	}
	var p passage
	data := unwrapped(m.Data)
	if what, content := origin(m, data); what != "" {
		p = passage{[]string{what}, asText(content)}
	} else {
		p = c.personal(m, data)
	}
	if m.Type == "" {
		p.context = append(c.from(strings.Split(m.Sender, ", ")...), p.context...)
	}
	if m.Subject != "" {
		p.context = append(p.context, "Subject: "+quote(m.Subject))
	}
	if !m.Time.IsZero() && now.Sub(m.Time) > long {
		p.context = append(p.context, "Sent on "+moment(m.Time.In(now.Location())))
	}
	if len(m.Attachments) > 0 {
		p.context = append(p.context, "Files: "+FileNames(m.Attachments))
	}
	return []passage{p}
}

// FileNames lists the quoted names of files.
func FileNames(files []events.Attachment) string {
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = quote(f.Name)
	}
	return strings.Join(names, ", ")
}

// origin returns a heading with the source of a mail, and the data to show below it. It returns "" for a person's message. It trusts only
// the fields that the node has set, never the data. Operators can choose ids, but their mail has an actor. The ids of send tokens
// get a prefix.
func origin(m mail, data json.RawMessage) (what string, content json.RawMessage) {
	ofEstate := m.Actor == "" && m.Sender == "" && m.Type == events.TaskAssigned
	switch schedule := events.ScheduleOf(m.ID); {
	case m.Type == "":
		return "An earlier message, as you remember it:", data
	case m.Type == events.PersonReplied:
		f := fieldsOf(data)
		by, _ := f.take("by")
		return "Not the customer's words: " + cmp.Or(name(by), "a person") + " of your company replied to the customer:", encode(f, data)
	case m.Actor == "" && strings.HasPrefix(m.ID, events.HookMailPrefix):
		return webhook(m, fieldsOf(data), data)
	case m.Sender == "" && schedule != "": // an operator can run it too
		return "Your schedule " + quote(schedule) + " is due:", data
	case m.Actor == "" && (m.Type == events.A2ARequest || m.Type == events.A2AMessage) && isHandle(m.Sender):
		return colleague(m, fieldsOf(data), data)
	case ofEstate && strings.Contains(m.ID, ".assigned."):
		return "This task is yours:", data
	case ofEstate && strings.Contains(m.ID, ".reminder."):
		return "A reminder: this task is yours, and is not finished:", data
	case m.Source != "":
		return "An event from " + quote(m.Source) + ":", data
	}
	return "", nil
}

func webhook(m mail, f fields, data json.RawMessage) (what string, content json.RawMessage) {
	hook, _, _ := strings.Cut(strings.TrimPrefix(m.ID, events.HookMailPrefix), ":")
	what = "The webhook " + quote(hook) + " has received"
	if event, ok := f.take("event"); ok {
		what += " the event " + quote(event)
	}
	if _, omitted := f["omitted_bytes"]; f["body"] != nil && !omitted {
		data = f["body"]
	}
	return what + ":", data
}

func colleague(m mail, f fields, data json.RawMessage) (what string, content json.RawMessage) {
	who := "Your colleague " + m.Sender
	question, asked := f.take("question")
	switch {
	case m.Type == events.A2ARequest && asked && len(f) == 0:
		return who + " asks:", fieldsOf(data)["question"]
	case len(f) == 1 && f["reply"] != nil:
		return who + " answers your question" + about(question) + ":", f["reply"]
	case len(f) == 1 && f["failed"] != nil:
		return who + " could not answer your question" + about(question) + ":", f["failed"]
	}
	return who + " writes:", data
}

func about(question string) string {
	if question == "" {
		return ""
	}
	return " " + quote(question)
}

// personal returns the words of a person, after what else her mail says.
func (c *conversation) personal(m mail, data json.RawMessage) (p passage) {
	p.context = c.from(m.Sender)
	if m.SenderName != "" {
		p.context = append(p.context, "The sender's name: "+quote(m.SenderName))
	}
	f := fieldsOf(data)
	text, ok := f.take("text")
	if !ok {
		p.text = asText(data)
		if f != nil {
			p.context = append(p.context, "Mail with this data:")
		}
		return p
	}
	p.text = text
	switch platform, _, _ := strings.Cut(m.Sender, ":"); {
	case m.Actor != "":
	case platform == "slack":
		delete(f, "channel")
		delete(f, "ts")
		delete(f, "thread_ts")
	case platform == "email":
		p.context = append(p.context, emailHeading(f)...)
	}
	if len(f) > 0 {
		p.context = append(p.context, "Data of this message: "+oneLine(encode(f, nil)))
	}
	return p
}

// emailHeading takes the address and the subject out of an e-mail's data.
func emailHeading(f fields) (lines []string) {
	if from, ok := f.take("from"); ok {
		lines = append(lines, "An e-mail from "+quote(from))
	}
	if caution, ok := f.take("caution"); ok {
		lines = append(lines, "Caution: "+quote(caution))
	}
	if subject, _ := f.take("subject"); subject != "" {
		lines = append(lines, "Subject: "+quote(subject))
	}
	if string(f["authentication"]) == "null" { // the caution says that nothing is proved
		delete(f, "authentication")
	}
	return lines
}

// encode returns the members as an object, or other if they are not those of one.
func encode(f fields, other json.RawMessage) json.RawMessage {
	if f == nil {
		return other
	}
	object, _ := plainjson.Marshal(f) // its values were decoded from JSON
	return object
}

// from returns the line of context that says who wrote, if that needs saying.
func (c *conversation) from(ids ...string) []string {
	for _, id := range ids {
		c.sender(id)
	}
	var names []string
	for _, id := range ids {
		if who := c.sender(id); who != "" {
			names = append(names, who)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"From " + strings.Join(names, " and ")}
}

// number counts the people who wrote a turn's mail before any is named, or a memory of the first would be of "the sender".
func (c *conversation) number(all []mail) {
	for _, m := range all {
		if m.Type != "" && !isHandle(m.Sender) {
			c.sender(m.Sender)
		}
	}
}

// sender names a sender without an id. A handle names itself. Others get numbers once a conversation has two, because
// anybody can take another's name. Until then, it returns "".
func (c *conversation) sender(id string) string {
	if id == "" {
		return ""
	}
	if !slices.Contains(c.senders, id) {
		c.senders = append(c.senders, id)
	}
	switch {
	case isHandle(id):
		return id
	case len(c.senders) == 1:
		return ""
	}
	return fmt.Sprintf("person %d of this conversation", slices.Index(c.senders, id)+1)
}

func isHandle(s string) bool { return events.ValidHandle(s) == nil }

// name returns the name of a person or a tool for a line of context.
func name(s string) string {
	if strings.Trim(strings.ToLower(s), "abcdefghijklmnopqrstuvwxyz0123456789_-") == "" {
		return s
	}
	return quote(s)
}
