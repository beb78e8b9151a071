package events

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
)

// OpenQuestion is a question from one seat to another that has no answer yet. The mail between the seats carries it.
type OpenQuestion struct {
	ID           string `json:"id"`   // of the mail that asked it
	From         string `json:"from"` // the seat that waits for the answer
	Conversation string `json:"conversation,omitempty"`
	Text         string `json:"text,omitempty"` // shortened
	// Owed are the questions that From was asked itself, and answers once it has this answer.
	Owed []OpenQuestion `json:"owed,omitempty"`
	// Audience is that of the turn that asked. The answer carries it back.
	Audience Baggage `json:"audience,omitzero"`
	// Job is the id of the job of From that collects the answer, from feature level 7. Without one, the answer gets a turn.
	Job string `json:"job,omitempty"`
}

// Questions are what mail says of the questions that led to it.
type Questions struct {
	Asked int            `json:"asked,omitempty"` // how many there were
	Owed  []OpenQuestion `json:"owed,omitempty"`  // to be answered by the seat that sent a request, or that gets an answer
	// Audience is set on a request, and becomes that of its OpenQuestion.
	Audience Baggage `json:"audience,omitzero"`
	// Job is set on the request of a job, and on the answer to it; see OpenQuestion.
	Job string `json:"job,omitempty"`
}

// maxQuestions bounds what mail says of questions, in bytes: with the other headers it must fit a
// record in DEAD.
const maxQuestions = 16 << 10

// header is q as a header of mail, "" for no questions.
func (q Questions) header() string {
	if q.Asked == 0 && len(q.Owed) == 0 && q.Job == "" {
		return ""
	}
	text, _ := json.Marshal(q) // strings and numbers always encode
	return string(text)
}

// Answers returns the questions that the turn on this mail answers.
func (m Mail) Answers() Questions {
	q := m.Questions
	if m.Type != A2ARequest {
		return q
	}
	if !validToken(m.Source) { // an operator's: the reply is kept, not sent
		return Questions{Asked: q.Asked}
	}
	var says struct{ Question string }
	_ = json.Unmarshal(m.Data, &says)                                                       // requests that were not made with the tool `ask` may say anything
	audience := cmp.Or(q.Audience, Baggage{Scope: m.Baggage.Scope, Party: m.Baggage.Party}) // a request made with send names none
	if audience.Scope == MailScope(m.ID) {                                                  // the request has got it here, so it is not the asker's
		audience.Scope = ""
	}

	return Questions{Asked: q.Asked, Owed: []OpenQuestion{
		{ID: m.ID, From: m.Source, Conversation: m.Conversation, Text: Shorten(says.Question, 200), Owed: q.Owed, Audience: audience, Job: q.Job},
	}}
}

// AnswersJob reports whether the mail is the answer to a job's question. That job takes it, so it gets no turn.
func (m Mail) AnswersJob() bool { return m.Type == A2AMessage && m.Questions.Job != "" }

// And returns the questions of two messages that are worked on together.
func (q Questions) And(other Questions) Questions {
	all := Questions{Asked: max(q.Asked, other.Asked), Owed: slices.Clone(q.Owed)}
	for _, o := range other.Owed {
		if !slices.ContainsFunc(all.Owed, func(have OpenQuestion) bool { return have.ID == o.ID && have.From == o.From }) {
			all.Owed = append(all.Owed, o)
		}
	}
	return all
}

// Answer returns the mail in which a seat answers q: with its reply, or with why there is none. The caller
// sets its time. The id is made from the question's, so the ledger of the seat that asked lets one answer
// through, however often it is sent (K6). asked is how many questions led to it.
func (q OpenQuestion) Answer(seat string, asked int, reply json.RawMessage, failed string) Mail {
	return Mail{
		Handle: q.From, Mailbox: Inbox, ID: AnswerID(seat, q.ID), Type: A2AMessage, Conversation: q.Conversation, Source: seat,
		Data: q.answer(reply, failed), Questions: Questions{Asked: asked, Owed: q.Owed, Job: q.Job}, Baggage: q.Audience,
	}
}

// AnswerID returns the id of the mail in which a seat answers a question.
func AnswerID(seat, questionID string) string { return DigestAll("answer", seat, questionID) }

// answer is what the seat that asked reads.
func (q OpenQuestion) answer(reply json.RawMessage, failed string) json.RawMessage {
	type answer struct {
		Question string          `json:"question,omitempty"`
		Reply    json.RawMessage `json:"reply,omitempty"`
		Failed   string          `json:"failed,omitempty"`
	}
	data, err := json.Marshal(answer{q.Text, reply, failed})
	switch {
	case err != nil || len(data) > MaxMailData:
		data, _ = json.Marshal(answer{q.Text, nil, fmt.Sprintf("the reply of %d bytes is too long for mail", len(reply))})
	case deeper(data, MaxLevels):
		data, _ = json.Marshal(answer{q.Text, nil, "the reply is nested too deep for mail"})
	}
	return data
}

// NoAnswerFrom says why a seat that the company removed answers no question.
func NoAnswerFrom(seat string) string {
	return fmt.Sprintf("the company removed the seat %s before it answered", seat)
}
