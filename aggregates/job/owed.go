package job

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// EffectKind is a kind of Effect.
type EffectKind string

// The effects that a record can owe.
const (
	Complete EffectKind = "complete" // record Mail[N] in the ledger; ID tells it from earlier mail at that index
	Wake     EffectKind = "wake"     // send the control mail of round N
	Close    EffectKind = "close"    // answer the seats that asked, complete the resume, erase the context and an unkept checkpoint
	Post     EffectKind = "post"     // deliver the message ID to the reply address
	Stop     EffectKind = "stop"     // stop Sandbox
	Publish  EffectKind = "publish"  // push the work of Sandbox, and open its pull request
	AskSeats EffectKind = "ask"      // send the questions that are not Sent
	GiveUp   EffectKind = "give_up"  // send the OverdueMail

	// These are about the message N of a taking.
	Transcribe EffectKind = "transcribe" // add it to the seat's history, and complete it in the ledger
	Resend     EffectKind = "resend"     // send the mail to the inbox again
	PostReply  EffectKind = "reply"      // deliver the person's reply
)

// Effect is something that must follow from a stored record. All effects are safe to repeat.
type Effect struct {
	Kind    EffectKind
	N       int
	ID      string
	Sandbox events.JobLaunch
}

const waitingSuffix = ".waiting"

// WaitingID returns the id of a notice that a job waits. The occasion tells several of them apart.
func WaitingID(jobID, occasion string) string { return jobID + "." + occasion + waitingSuffix }

// Notice reports whether e posts that the job waits for a person.
func (e Effect) Notice() bool { return strings.HasSuffix(e.ID, waitingSuffix) }

func post(j Record, id string) Record {
	if j.Baggage.ReplyTo != "" {
		j.Post = id
	}
	return j
}

// Owed lists the effects that j still owes. They may be performed one after another, or as Due allows. More may be owed
// once a person's reply has ended.
func Owed(j Record) (owed []Effect) {
	if TraitsOf(j.Kind).Hidden {
		return nil
	}
	for i, m := range j.Mail {
		if !m.Completed {
			owed = append(owed, Effect{Kind: Complete, N: i, ID: cmp.Or(m.EventIDs...)})
		}
	}

	// What is left of an escalation depends on its replies, and the first that arrives completes its work.
	replying := slices.ContainsFunc(Messages(j), func(m events.JobMessage) bool { return m.IsReply() && !finished(m) })
	if j.State == events.JobReady && j.Claim == 0 && !j.Deferred && !replying {
		owed = append(owed, Effect{Kind: Wake, N: j.Round})
	}
	if j.State == events.JobEnded && !j.Closed && !replying {
		owed = append(owed, Effect{Kind: Close})
	}
	if j.Post != "" && (Open(j) || !Answering(j)) {
		owed = append(owed, Effect{Kind: Post, ID: j.Post})
	}
	if j.Push.Due {
		owed = append(owed, Effect{Kind: Publish, Sandbox: j.Sandbox})
	}
	for _, s := range j.Stop {
		owed = append(owed, Effect{Kind: Stop, Sandbox: s})
	}

	return slices.Concat(owed, owedQuestions(j), owedMessages(j))
}

// Due lists the owed effects that may run at once. A person's replies leave in order, and so do the messages that go to
// the history and the inbox.
func Due(j Record) (due []Effect) {
	var posting, handing bool
	for _, e := range Owed(j) {
		behind := false
		switch e.Kind {
		case PostReply:
			behind, posting = posting, true
		case Transcribe, Resend:
			behind, handing = handing, true
		default:
		}
		if !behind {
			due = append(due, e)
		}
	}
	return due
}

// Performed records that e has happened. A Wake stays owed until its mail claims the job, a Publish until Published or Redo,
// an AskSeats until Sent, and a GiveUp until its mail is Collected.
func Performed(j Record, e Effect) (_ Record, changed bool) {
	if !slices.Contains(Owed(j), e) {
		return j, false
	}
	switch e.Kind {
	case Complete:
		j.Mail = slices.Clone(j.Mail)
		j.Mail[e.N].Completed = true
		j.Mail[e.N].Digests = nil
	case Close:
		j.Closed = true
		if !KeepsCheckpoint(j) {
			j.Checkpoint.Saved = time.Time{}
		}
		for _, v := range Contexts(&j) {
			*v = events.JobData{}
		}
	case Post:
		j.Post = ""
	case Stop:
		j.Stop = slices.DeleteFunc(slices.Clone(j.Stop), func(s events.JobLaunch) bool { return s == e.Sandbox })
	case Transcribe, Resend, PostReply:
		j = performedMessage(j, e)
	case Wake, Publish, AskSeats, GiveUp:
		return j, false
	}
	return j, true
}
