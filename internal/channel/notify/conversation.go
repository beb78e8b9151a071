package notify

import (
	"cmp"
	"context"
	"fmt"
	"net/url"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// A Conversation is what a View has of a job that gives one to a person. It is zero once the wait is over, so that the
// last form of a card has nothing of the customer.
type Conversation struct {
	Key     string
	URL     string // in the console, which asks her to sign in; "" if the company has no url
	Unheard bool   // it is escalated, and nobody has replied
	GivenBy string // "" unless the view tells of that

	Undelivered bool // the last reply of a person was given up
}

func (c Conversation) heading(seat string) string {
	switch {
	case c.Key == "":
		return "A conversation of " + seat
	case c.Undelivered:
		return "A reply to a customer of " + seat + " was not delivered"
	case c.GivenBy != "":
		return fmt.Sprintf("%s has given you a conversation of %s", oneLine(c.GivenBy), seat)
	case c.Unheard:
		return "A customer of " + seat + " needs a person"
	}
	return "A customer of " + seat + " has written to you"
}

// outcomeOfTaking is outcomeOf for a conversation.
func outcomeOfTaking(c company.Company, person string, w events.NoticeJob, j job.Record) string {
	j = job.IfDelivered(j)
	replier := j.Taking.Answer.By
	if m := job.Message(j, w.Launch); m.N > 0 {
		replier = m.By
	}
	switch now, _, waits := waitOf(job.Summarize(j, "")); {
	case j.Conversation == "" || j.End == events.JobSeatRemoved:
		return gone
	case waits && now.covers(w) && mayDecide(c, person, approval.Rights(c, j)):
		return ""
	case job.Message(j, w.Launch).Failed, job.Summarize(j, "").Taking.Undelivered > 0:
		return "A reply was not delivered."
	case replier != "":
		return oneLine(replier) + " has replied."
	case !job.Taken(j):
		return "It is back with the agent."
	}
	return "It is with " + oneLine(approval.Decider(c, j)) + " now."
}

// viewOfTaking completes v, which is about the taking j.
func (s *Service) viewOfTaking(ctx context.Context, c company.Company, explainer Explainer, v View, j job.Record) (View, error) {
	v.Conversation = new(Conversation)
	if v.Outcome != "" {
		return v, nil
	}
	v.Conversation.Key, v.Conversation.Unheard = j.Conversation, job.Summarize(j, "").Taking.Unheard
	v.Conversation.Undelivered = job.Summarize(j, "").Taking.Undelivered > 0

	if c.URL != "" {
		v.Conversation.URL = c.URL + "/#conversations?" + url.Values{"handle": {j.Handle}, "conversation": {j.Conversation}}.Encode()
	}
	if j.By != j.To && job.IfDelivered(j).Taking.Answer.ID == "" {
		v.Conversation.GivenBy = j.By
	}
	if role, _ := c.Role(j.Handle); v.Conversation.Unheard {
		reason, err := s.Jobs.Load(ctx, j, j.Brief)
		if err != nil {
			return v, err
		}
		v.Reason, v.Deadline = string(reason), localTime(j.Since.Add(role.EscalateWithinOrDefault()), c.Timezone)
	}
	if v.Launch == 0 { // nothing is kept yet, but mail may have led the agent to escalate
		b, err := explainer.Background(ctx, j)
		v.From, v.Request = writer(b.Sender, b.SenderName), b.Message
		return v, err
	}
	m, err := s.Jobs.Said(ctx, j, job.Message(j, v.Launch))
	v.From, v.Request = writer(cmp.Or(m.From(), m.Actor), m.SenderName), outcome.Words(m.Data, "subject")
	return v, err
}

// plainKey matches the keys of conversations that a shell takes as one word, and a command as no flag.
var plainKey = lazy.Regexp(`^\w[\w:.@/+=-]{0,199}$`)

// conversationFields is fields for a conversation. Our link comes first, and is the only one.
func conversationFields(v View, n int) (all []channel.Field) {
	switch c := v.Conversation; {
	case v.Outcome != "":
		return []channel.Field{{Label: "Outcome", Text: v.Outcome}}
	case c.URL != "":
		all = append(all, channel.Field{Label: "Sign in to read and reply", Text: c.URL, Link: true})
	default:
		key := c.Key
		if !plainKey.MatchString(key) || unlinked(key) != key {
			key = "ID"
			all = append(all, channel.Field{Label: "Find its ID", Text: "tenure conversation ls " + v.Seat})
		}
		command := func(label, verb, flags string) channel.Field {
			return channel.Field{Label: label, Text: fmt.Sprintf("tenure conversation %s %s %s%s", verb, v.Seat, key, flags)}
		}
		all = append(all, command("Read", "show", ""), command("Reply", "reply", ` --text "…"`), command("Give it back", "return", ""))
	}
	add := func(label, text string, limit int, quoted bool) {
		if text = oneLine(text); text != "" {
			all = append(all, channel.Field{Label: label, Text: unlinked(excerpt(text, limit)), Block: quoted})
		}
	}
	prose := max(maxProse/n, 80)
	add("Without a reply, the agent takes it back", v.Deadline, maxProse, false)
	add("From", v.From, min(prose, 200), false)
	add("Agent's reason", v.Reason, prose, true)
	add("Message", v.Request, prose, true)
	return all
}
