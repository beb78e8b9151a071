package job

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// This file decides about jobs that wait for the answers of other seats. The job is stored before any question is sent, and
// the ids come from the job. So any holder may send the questions again, and each is still asked once.

// MaxQuestions is how many questions one job can have.
const MaxQuestions = 32

const (
	// whyOverdue is the failure of a question whose answer was not in the inbox in time.
	whyOverdue = "no answer came within the time that the call allowed"
	// maxFailed bounds the reason of one question, so that those of a whole job fit its record.
	maxFailed = 1 << 10
	// toolAsk is the Tool of a job that has the one question of a program with a journal.
	toolAsk = "ask"
)

func beginQuestions(j Record, _ Request) Record {
	j.State = events.JobWaiting
	j.Questions.Asked++

	return j
}

// QuestionID returns the id of the mail that asks the ith question of a job.
func QuestionID(jobID string, i int) string { return events.DigestAll("ask", jobID, strconv.Itoa(i)) }

// QuestionMail returns the ith question of j, which has that text. The caller sets its time.
func QuestionMail(j Record, i int, text string) events.Mail {
	data, _ := json.Marshal(map[string]string{"question": text}) // strings always encode

	return events.Mail{
		Handle: j.Asks[i].To, Mailbox: events.Inbox, ID: QuestionID(j.ID(), i), Type: events.A2ARequest,
		Conversation: j.Conversation, Source: j.Handle, Data: data, Baggage: j.Baggage.Forward(),
		Questions: events.Questions{Asked: j.Questions.Asked, Audience: j.Baggage.Audience(), Job: j.ID()},
	}
}

// OverdueMail returns the mail that ends the wait of j. It goes through the seat's own inbox, behind the answers that came in time.
// Otherwise a seat that is busy or paused would lose those. The caller sets its time.
func OverdueMail(j Record) events.Mail {
	q := events.OpenQuestion{ID: j.ID(), From: j.Handle, Conversation: j.Conversation, Audience: j.Baggage.Audience(), Job: j.ID()}
	m := q.Answer(j.Handle, j.Questions.Asked, nil, whyOverdue)
	m.Baggage = j.Baggage.Answer(q)

	return m
}

func owedQuestions(j Record) (owed []Effect) {
	if j.State != events.JobWaiting {
		return nil
	}

	if j.Overdue {
		return []Effect{{Kind: GiveUp}}
	}
	if slices.ContainsFunc(j.Asks, Unsent) {
		return []Effect{{Kind: AskSeats}}
	}

	return nil
}

// Unsent reports whether a question is yet to be sent.
func Unsent(a events.JobAsk) bool { return !a.Sent && !a.Settled() }

// Sent records what became of sending some questions of j, by their index: "" if the mail is stored, or else why it never will be.
func Sent(j Record, refusals map[int]string, now time.Time) (_ Record, changed bool) {
	if j.State != events.JobWaiting {
		return j, false
	}

	j.Asks = slices.Clone(j.Asks)
	for i, why := range refusals {
		if Unsent(j.Asks[i]) {
			j.Asks[i].Sent = why == ""
			j.Asks[i].Failed = events.Shorten(why, maxFailed)
			changed = true
		}
	}

	return readyIfSettled(j, now), changed
}

// Collect writes an answer, or the OverdueMail, into j. Nothing changes if the answer is late, or a copy.
func Collect(j Record, m events.Mail, now time.Time) (_ Record, changed bool) {
	if j.Kind != events.JobQuestions || j.State != events.JobWaiting {
		return j, false
	}

	overdue := j.Overdue && m.ID == OverdueMail(j).ID
	j.Asks = slices.Clone(j.Asks)
	for i, a := range j.Asks {
		if !a.Settled() && (overdue || m.ID == events.AnswerID(a.To, QuestionID(j.ID(), i))) {
			j.Asks[i] = withAnswer(a, m.Data, j.Tool != toolAsk)
			changed = true
		}
	}

	return readyIfSettled(j, now), changed
}

// withAnswer returns a with the data of the mail that answers it. The reply to the tool ask is as long as that mail allows.
func withAnswer(a events.JobAsk, data json.RawMessage, cuts bool) events.JobAsk {
	var says struct {
		Reply  json.RawMessage
		Failed string
	}
	switch {
	case json.Unmarshal(data, &says) != nil:
		a.Failed = "the answer could not be read"
	case says.Failed != "":
		a.Failed = events.Shorten(says.Failed, maxFailed)
	case len(says.Reply) == 0:
		a.Reply = Text("null")
	case cuts && len(says.Reply) > MaxText:
		a.Reply = events.JobData{Bytes: cutReply(says.Reply, MaxText)}
		a.Cut = true
	default:
		a.Reply = events.JobData{Bytes: says.Reply}
	}

	return a
}

// cutReply returns the beginning of a reply as a JSON string of at most limit bytes. Any other JSON value is cut as text.
func cutReply(reply json.RawMessage, limit int) json.RawMessage {
	text := string(reply)
	_ = json.Unmarshal(reply, &text)

	for size := limit; ; size -= size / 16 { // escapes make it longer
		if cut, _ := plainjson.Marshal(events.Shorten(text, size)); len(cut) <= limit { // a string always encodes
			return cut
		}
	}
}

func readyIfSettled(j Record, now time.Time) Record {
	if slices.ContainsFunc(j.Asks, func(a events.JobAsk) bool { return !a.Settled() }) {
		return j
	}
	j.Outcome = events.JobAnswered

	return Ready(j, now)
}

// questionsResult gives the one question of the tool ask the form that its answer has as mail.
func questionsResult(j Record, load Loader) map[string]any {
	replies := make([]json.RawMessage, len(j.Asks))
	for i, a := range j.Asks {
		replies[i] = load(a.Reply)
	}

	limit := shareOf(replies)
	answers := make([]map[string]any, len(j.Asks))
	for i, a := range j.Asks {
		answers[i] = map[string]any{"to": a.To, "question": string(load(a.Question))}
		if len(replies[i]) > limit {
			replies[i] = cutReply(replies[i], limit)
			a.Cut = true
		}
		if a.Cut {
			answers[i]["cut"] = true
		}
		if a.Failed != "" {
			answers[i]["failed"] = a.Failed
		} else {
			answers[i]["reply"] = replies[i]
		}
	}

	if j.Tool == toolAsk {
		return answers[0]
	}

	return map[string]any{"answers": answers}
}

// shareOf returns how long each reply may be, so that together they are no longer than one mail. An agent reads them in one line.
func shareOf(replies []json.RawMessage) int {
	room := events.MaxMailData
	shortestFirst := slices.SortedFunc(slices.Values(replies), func(a, b json.RawMessage) int { return len(a) - len(b) })
	for i, reply := range shortestFirst {
		if share := room / (len(replies) - i); len(reply) > share {
			return share
		}
		room -= len(reply)
	}

	return events.MaxMailData
}
