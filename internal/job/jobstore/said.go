package jobstore

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// body is a message of a taking as it is stored. Mail has its requester beside its headers, because the holder has checked
// the proof, and makes a new one when it sends the mail again.
type body struct {
	Header    events.Header    `json:"header"`
	Data      string           `json:"data"`
	Requester events.Requester `json:"requester,omitzero"`
}

// MessageOf returns mail as a taking keeps it.
func MessageOf(subjects events.Subjects, m events.Mail, at time.Time) (events.JobMessage, error) {
	w, err := events.EncodeMail(subjects, m, "kept")
	if err != nil {
		return events.JobMessage{}, err
	}
	data, err := plainjson.Marshal(body{w.Header, string(w.Data), m.Baggage.Requester})
	return events.JobMessage{
		ID: m.ID, At: at.UTC(), Sender: m.Sender, Chain: m.Baggage.Chain, Body: events.JobData{Bytes: data}, Addressed: m.Baggage.ReplyTo != "",
	}, err
}

// Said returns a message of the taking j as mail. A person's reply has the type events.PersonReplied.
func (r Reader) Said(ctx context.Context, j job.Record, m events.JobMessage) (events.Mail, error) {
	data, err := r.Load(ctx, j, m.Body)
	if err != nil {
		return events.Mail{}, err
	}
	return decodeSaid(r.Store.Subjects(), j.Handle, data)
}

// decodeSaid is Reader.Said for a body that has been read.
func decodeSaid(subjects events.Subjects, handle string, data []byte) (events.Mail, error) {
	var b body
	if err := json.Unmarshal(data, &b); err != nil {
		return events.Mail{}, err
	}
	m, err := events.DecodeMail(subjects, events.Message{Subject: subjects.Mail(handle, events.Inbox), Header: b.Header, Data: []byte(b.Data)})
	m.Baggage.Requester = b.Requester
	return m, err
}

// KeptIn returns the owner of the mail with that id, if one of these jobs has kept it. It reads nothing unless one has.
func (r Reader) KeptIn(ctx context.Context, jobs []*job.Record, id string) (_ mailid.Owner, kept bool, _ error) {
	for _, j := range jobs {
		if j.Taking == nil || j.Conversation == "" { // it has expired, or was erased
			continue
		}
		m := job.KeptBefore([]*job.Record{j}, id)
		if m.ID == "" {
			continue
		}

		owner := mailid.Owner{Sender: m.Sender, Conversation: j.Conversation}
		body, err := r.Load(ctx, *j, m.Body)
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return mailid.Owner{}, false, err
		}
		if said, err := decodeSaid(r.Store.Subjects(), j.Handle, body); err == nil { // the body goes once the mail has moved on
			owner.Content = mailid.Of(said).Content
		}

		return owner, true, nil
	}

	return mailid.Owner{}, false, nil
}
