package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// A FileReader returns the bytes of a file of a seat's mail, or events.ErrNotFound if they are gone.
type FileReader func(ctx context.Context, seat string, file events.Attachment) ([]byte, error)

const fileExpired = "the file is no longer kept"

// mailLists returns the mail that the agent is shown: that of the turn, and that of the work which it resumes.
func (r *Request) mailLists() []*[]TriggerEvent {
	if r.Resume == nil {
		return []*[]TriggerEvent{&r.Events}
	}
	return []*[]TriggerEvent{&r.Events, &r.Resume.Results, &r.Resume.Events}
}

// AllMail returns the request's mail and that of the work which it resumes, the newest work first.
func (r Request) AllMail() (mail []TriggerEvent) {
	for _, list := range r.mailLists() {
		mail = append(mail, *list...)
	}
	return mail
}

// Files returns the attachments of AllMail.
func (r Request) Files() (files []events.Attachment) {
	for _, e := range r.AllMail() {
		files = append(files, e.Attachments...)
	}
	return files
}

// EditFiles returns a copy of the request with each attachment edited. The original may yet be stored with a job.
func (r Request) EditFiles(edit func(*events.Attachment)) Request {
	if len(r.Files()) == 0 {
		return r
	}
	if r.Resume != nil {
		r.Resume = new(*r.Resume)
	}
	for _, list := range r.mailLists() {
		*list = slices.Clone(*list)
		for i := range *list {
			e := &(*list)[i]
			e.Attachments = slices.Clone(e.Attachments)
			for j := range e.Attachments {
				edit(&e.Attachments[j])
			}
		}
	}
	return r
}

// WithoutLocations returns the request as agents see it, without where files are stored.
func (r Request) WithoutLocations() Request {
	return r.EditFiles(func(a *events.Attachment) { a.Scope, a.Mail, a.Digest = "", "", "" })
}

// ReadFile returns the bytes of one of the request's Files, or why the agent cannot have them. A runner returns the
// error as it is, before it has started anything: the turn then waits for the broker.
func (r Request) ReadFile(ctx context.Context, file events.Attachment) (data []byte, leftOut string, err error) {
	if file.LeftOut != "" {
		return nil, file.LeftOut, nil
	}
	if r.FileReader == nil {
		return nil, fileExpired, nil
	}

	data, err = r.FileReader(ctx, r.Seat, file)
	switch {
	case err == nil:
		return data, "", nil
	case errors.Is(err, events.ErrNotFound):
		return nil, fileExpired, nil
	case ctx.Err() != nil:
		return nil, "", fmt.Errorf("the agent %w: reading its files: %w", ErrNotStarted, context.Cause(ctx))
	}
	return nil, "", &WaitError{Why: fmt.Sprintf("a file of the mail %s cannot be read: %v", file.Mail, err), Harmless: true}
}
