package dossier

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// A record is one element of records.json. Without Data it is not written.
type record struct {
	Seat string    `json:"seat"`
	Type string    `json:"type"` // the name of its event, "mail", "kept-message", "flag" or "web-chat-entry"
	At   time.Time `json:"at"`
	Data any       `json:"data"`
}

// recordOf returns a stored message as people can read it.
func (w *writer) recordOf(ctx context.Context, seat string, m events.Message) (record, error) {
	if m.Stream == events.StreamMail {
		return record{Seat: seat, Type: "mail", At: m.At, Data: w.storedMail(m)}, nil
	}
	if m.Stream == streams.Chats {
		return record{Seat: seat, Type: "flag", At: m.At, Data: readable(m.Data)}, nil
	}
	stored, err := events.Decode(w.Subjects, m)
	if err != nil {
		return record{}, err
	}
	if _, erased := w.found.Mask.Event(stored); erased {
		return record{}, nil
	}
	r := record{Seat: seat, Type: events.Name(stored.Event), At: m.At}
	switch e := stored.Event.(type) {
	case events.MailParked:
		r.Data = w.storedMail(events.Message{Subject: w.Subjects.Mail(e.Handle, e.Mailbox), Header: e.Header, Data: e.Data})
	case events.TurnRecorded:
		if e.Part != events.PartOpening { // it may be another customer's that quotes her, or hers that quotes another
			r.Data = w.turn(e)
		}
	case events.JobRecorded:
		r.Data, err = w.job(ctx, e)
	case events.JobPartStored: // its job's record has the value
	case events.VectorsKept: // one pack has the rows of many customers
	default:
		r.Data = e
	}
	return r, err
}

// readable returns JSON as it is, and other bytes as a string. encoding/json would write them in base64.
func readable(data []byte) any {
	switch {
	case len(data) == 0:
		return nil
	case json.Valid(data):
		return json.RawMessage(data)
	}
	return string(data)
}

func (w *writer) noteNames(files []events.Attachment) {
	for _, a := range files {
		w.names[a.Digest] = a.Name
	}
}

type mailRecord struct {
	ID           string              `json:"id"`
	Type         string              `json:"type,omitempty"`
	Conversation string              `json:"conversation,omitempty"`
	Sender       string              `json:"sender,omitempty"`
	SenderName   string              `json:"sender_name,omitempty"`
	Attachments  []events.Attachment `json:"attachments,omitempty"`
	Data         any                 `json:"data"`
}

func (w *writer) storedMail(msg events.Message) mailRecord {
	m, _ := events.DecodeMail(w.Subjects, msg)
	m.Data = msg.Data // also of mail that cannot be read
	return w.mail(m)
}

func (w *writer) mail(m events.Mail) mailRecord {
	w.noteNames(m.Attachments)
	return mailRecord{m.ID, m.Type, m.Conversation, m.Sender, m.SenderName, m.Attachments, readable(m.Data)}
}

// turn returns steps without the agent's instructions and the results of the tools that read memory. Both can quote
// what the seat remembers of other customers. Her own part of that has records of its own.
func (w *writer) turn(e events.TurnRecorded) events.TurnRecorded {
	for i, step := range e.Steps {
		e.Steps[i].Body = nil // the step has the answer in a form that people can read
		var mail struct{ Attachments []events.Attachment }
		if step.Kind == events.StepMail && json.Unmarshal(step.Input, &mail) == nil {
			w.noteNames(mail.Attachments)
		}
		if step.Kind == events.StepInstructions {
			e.Steps[i].Text = ""
		}
		if step.Kind == events.StepCall && steps.ReadsMemory(step.Tool) {
			e.Steps[i].Output = nil
		}
	}
	return e
}

// jobRecord is a job with its values spelled out. Its fields hide those of the same name in the job.
type jobRecord struct {
	events.JobRecorded
	ID        string   `json:"id"`
	Brief     any      `json:"brief,omitempty"`
	Result    any      `json:"result,omitempty"`
	Log       any      `json:"log,omitempty"`
	Args      any      `json:"args,omitempty"`
	Requested any      `json:"requested,omitempty"`
	Reply     any      `json:"reply,omitempty"`
	Exchanges [][2]any `json:"exchanges,omitempty"` // each question with its answer
	Asks      [][4]any `json:"asks,omitempty"`      // each seat with its question, its reply, and why it has given none
}

// job leaves out what the agent resumes from, which has its instructions and the history of the whole conversation.
func (w *writer) job(ctx context.Context, j events.JobRecorded) (_ jobRecord, failed error) {
	load := func(v events.JobData) any {
		data, err := w.JobValue(ctx, j, v)
		if !errors.Is(err, events.ErrNotFound) {
			failed = errors.Join(failed, err)
		}
		return readable(data)
	}
	for _, v := range job.Contexts(&j) {
		*v = events.JobData{}
	}
	r := jobRecord{
		JobRecorded: j, ID: j.ID(), Brief: load(j.Brief), Result: load(j.Result), Log: load(j.Log), Args: load(j.Args),
		Requested: load(j.Requested), Reply: load(j.Reply),
	}
	for _, x := range j.Exchanges {
		r.Exchanges = append(r.Exchanges, [2]any{load(x.Question), load(x.Answer)})
	}
	for _, a := range j.Asks {
		r.Asks = append(r.Asks, [4]any{a.To, load(a.Question), load(a.Reply), a.Failed})
	}
	for _, m := range j.Mail {
		w.noteNames(m.Attachments)
	}
	return r, failed
}
