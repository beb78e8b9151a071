package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/visible"
)

// How many bytes of arguments, or of a question, one message shows in all.
const (
	slackRoom = 6000
	emailRoom = 40_000
)

const (
	maxProse = 400 // characters of a request or a reason, in a message about one job
	verbShow = "show"
)

func isConversation(v View) bool { return v.Conversation != nil }
func isOtherJob(v View) bool     { return v.Conversation == nil }

func title(views []View) string {
	what := "conversations"
	if slices.ContainsFunc(views, isOtherJob) {
		what = "jobs"
	}
	switch waiting := countWaiting(views); {
	case len(views) == 1 && waiting == 0:
		return "No longer waiting: " + views[0].Heading()
	case len(views) == 1:
		return views[0].Heading()
	case waiting < len(views):
		return fmt.Sprintf("Waiting for you: %d of %d %s", waiting, len(views), what)
	}
	return fmt.Sprintf("%d %s wait for you", len(views), what)
}

// fields lists what a message says of one of n waits. It never shows a part of what is to be decided: whole reports
// whether that fits into room.
func fields(v View, n, room int) (all []channel.Field, whole bool) {
	if v.Conversation != nil {
		return conversationFields(v, n), true
	}
	add := func(label, text string, limit int) {
		if text = oneLine(text); text != "" {
			all = append(all, channel.Field{Label: label, Text: excerpt(text, limit)})
		}
	}
	prose := max(maxProse/n, 80)
	add("Outcome", v.Outcome, maxProse)
	for i, mark := range v.Marks {
		if n > 1 && i == 2 {
			add("Warning", fmt.Sprintf("and %d more", len(v.Marks)-i), prose)
			break
		}
		warning, advised := strings.CutSuffix(mark.Text, ". "+approval.RepeatAdvice)
		add("Warning", warning, max(prose, 160))
		if advised { // never shortened: Deny has another meaning here
			add("How to decide", approval.RepeatAdvice, maxProse)
			room -= n * len(approval.RepeatAdvice)
		}
	}
	if v.Title != "" { // else the heading names it
		add("Tool", v.ToolName(), maxProse)
	}
	asked := channel.Field{Label: "Question", Text: lines(v.Question), Block: true}
	if v.Tool != "" {
		asked.Label, asked.Text = "Arguments", argumentLines(v.Arguments, visible.Misleads)
	}
	switch whole = len(asked.Text) <= room/n; {
	case !whole:
		add(asked.Label, fmt.Sprintf("too long to show here (%d bytes)", len(asked.Text)), maxProse)
	case asked.Text != "":
		all = append(all, asked)
		if v.Tool != "" {
			add("Not ASCII", lookalikes(asked.Text), maxProse)
		}
	}
	add("Rule", v.Rule, prose)

	theirs := len(all) // strangers choose these words, or can talk the agent into them
	add("Requester", v.Requester, min(prose, 200))
	add("Agent's reason", v.Reason, prose)
	add("Mail from", v.From, min(prose, 200))
	add("Mail", v.Request, prose)
	for i := theirs; i < len(all); i++ {
		all[i].Text = unlinkedButMail(all[i].Text)
	}

	add("Decide by", v.Deadline, maxProse)
	add("Job", v.Job, maxProse)
	return all, whole
}

// Card returns a message with buttons. It has no link that decides, since agents can read Slack.
func Card(id string, views []View) channel.Card {
	card := channel.Card{Title: title(views)}
	for i, v := range views {
		s := channel.Section{Heading: v.Heading(), Ref: fmt.Sprint(id, "/", i)}
		var whole bool
		switch s.Fields, whole = fields(v, len(views), slackRoom); {
		case !v.decidable():
		case !whole && len(views) > 1:
			s.Buttons = []channel.Button{{Verb: verbShow, Label: "Show"}}
		case !whole:
			s.Fields = append(s.Fields, channel.Field{Text: "Read it in the console, or with: tenure job show " + v.Job})
		case v.Tool != "":
			s.Buttons = []channel.Button{{Verb: channel.VerbApprove, Label: "Approve"}}
		default:
			s.Prompt = "Your answer"
		}
		if v.Outcome == "" && v.Tool != "" {
			s.Buttons = append(s.Buttons, channel.Button{Verb: channel.VerbDeny, Label: "Deny"})
		}
		card.Sections = append(card.Sections, s)
	}
	return card
}

// Letter returns the plain text of an e-mail, whose first line is its subject. urls has a link for each job to decide, or is nil.
// Only our own words begin a line, and a link comes before what others wrote.
func Letter(views []View, urls []string) string {
	var out strings.Builder
	if views[0].Renewed { // her reply has got the agent's answer, so she may think that she has decided
		out.WriteString(shorten.FitBytes("New link: "+title(views), channel.MaxSubject) + "\n\nYour link was quoted in a message to an agent, as in a reply. " +
			"That decided nothing, and the link no longer works.\n")
	} else {
		out.WriteString(shorten.FitBytes(title(views), channel.MaxSubject) + "\n")
	}
	for i, v := range views {
		if out.WriteString("\n"); len(views) > 1 {
			fmt.Fprintf(&out, "%d. %s\n\n", i+1, v.Heading())
		}
		switch {
		case !v.decidable():
		case urls != nil:
			out.WriteString("Read and decide:\n" + urls[i] + "\n\n")
		default:
			out.WriteString("Decide in the console, or begin with: tenure job show " + v.Job + "\n\n")
		}
		all, _ := fields(v, len(views), emailRoom)
		for _, f := range all {
			if f.Block {
				out.WriteString(f.Label + ":\n| " + strings.ReplaceAll(f.Text, "\n", "\n| ") + "\n")
			} else {
				out.WriteString(f.Label + ": " + f.Text + "\n")
			}
		}
	}
	if slices.ContainsFunc(views, isConversation) {
		out.WriteString("\nA reply to this e-mail does not reach the customer.")
	}
	if slices.ContainsFunc(views, isOtherJob) {
		out.WriteString("\nA reply decides nothing.")
	}
	if urls != nil {
		out.WriteString(" Do not forward this message: whoever has a link decides in your name.")
	}
	return out.String()
}
