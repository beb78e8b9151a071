package graph

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

func messageOf(m conversation.Message) *model.Message {
	out := &model.Message{
		ID: m.ID, Type: m.Type, From: text(m.Author()), FromName: text(m.SenderName), At: m.At, Data: model.JSON(m.Data),
		State: upperCase[model.ConversationState](m.State), Why: text(m.Why), Attachments: attachmentsOf(m.Mail),
	}
	if m.Parked > 0 {
		out.Parked = new(model.Position(m.Parked))
	}
	return out
}

func attachmentsOf(m events.Mail) []*model.Attachment {
	out := []*model.Attachment{}
	for _, a := range m.Attachments {
		file := &model.Attachment{Name: a.Name, Type: a.Type, LeftOut: text(a.LeftOut)}
		if a.Bytes >= 0 {
			file.Bytes = &a.Bytes
		}
		if a.LeftOut == "" && isDigest(a.Digest) { // a sender on NATS can write any list
			file.Path = new("seats/" + m.Handle + "/attachments/" + a.Digest + "?mail=" + url.QueryEscape(m.ID))
		}
		out = append(out, file)
	}
	return out
}

var isDigest = lazy.Regexp(`^[0-9a-f]{64}$`).MatchString

// addMessages gives turns their mail, as far as that is recorded.
func (q queryResolver) addMessages(ctx context.Context, turns []*model.TurnEdge, completions []projections.Completion) error {
	if q.deps.Records == nil {
		return nil
	}
	var size atomic.Int64
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRecordReads)
	for i, c := range completions {
		reads.Go(func() error {
			mail, err := q.recordedMail(ctx, c)
			for _, m := range mail {
				turns[i].Node.Messages = append(turns[i].Node.Messages, messageOf(conversation.Message{Mail: m, At: m.Time, State: outcome.Done}))
				if size.Add(int64(len(m.Data))) > maxStepBytes {
					return &model.Error{Code: model.TooComplex, Message: "the messages of these turns are over 16 MiB; ask for fewer turns"}
				}
			}
			return err
		})
	}
	return reads.Wait()
}

// recordedMail returns the mail of a turn's last attempt. It waits briefly for the record of a turn that has just ended.
func (q queryResolver) recordedMail(ctx context.Context, c projections.Completion) ([]events.Mail, error) {
	key := cmp.Or(c.Detail, &events.TurnDetail{}).Conversation
	if c.Next == job.FinishedID(key) { // the job began the conversation
		key = ""
	}
	for deadline := time.Now().Add(min(recordLag, recordLag-time.Since(c.At))); ; { // the clocks may differ
		attempts, err := q.deps.Records.Work(ctx, c.Handle, key, c.WorkKey)
		if errors.Is(err, steps.ErrTooLarge) {
			return nil, nil
		}
		for _, a := range slices.Backward(attempts) {
			if mail, _ := outcome.MailOf(a); len(mail) > 0 {
				return mail, err
			}
		}
		if company, _ := q.deps.Company.Company(); err != nil || company.Retention().Turns == 0 || time.Now().After(deadline) || !retry.Sleep(ctx, recordLag/40) {
			return nil, err
		}
	}
}

// mayDownload refuses a caller who may not read the files of some mail.
func (q queryResolver) mayDownload(ctx context.Context, handle, mail string) error {
	who := callerOf(ctx)
	forbidden := who.lacks("an attachment", RoleRead)
	if forbidden != nil && who.role == RoleDecide {
		if hers, err := q.isMailWithCaller(ctx, handle, mail); hers || err != nil {
			return err
		}
	}
	if forbidden == nil && !who.seats.Has(handle) {
		forbidden = who.otherSeat("an attachment")
	}
	if forbidden != nil {
		return forbidden
	}
	return cmp.Or(token("handle", handle), line("mail", mail, events.MaxMailID))
}

// attachmentRoute serves a file of a seat's mail. It never lets a browser render it: a stranger sent it, and the console
// has the same origin.
func (a *api) attachmentRoute() http.HandlerFunc {
	downloads := newGate(maxTransfers)
	return func(w http.ResponseWriter, r *http.Request) {
		handle, mail := r.PathValue("handle"), r.URL.Query().Get("mail")
		ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
		defer cancel()
		if err := (queryResolver{a.resolver}).mayDownload(ctx, handle, mail); err != nil {
			a.fail(w, r, err)
			return
		}
		leave := downloads.enter(ctx)
		if leave == nil {
			a.fail(w, r, model.Unavailablef("too many files are being fetched: a node serves %d at once, and half to one token; try again", maxTransfers))
			return
		}
		defer leave()
		data, err := a.deps.Attachments.Find(ctx, handle, mail, r.PathValue("digest"), func(sender, conversation string) bool {
			uploaded := events.Mail{Handle: handle, ID: mail, Sender: sender, Conversation: conversation}
			return a.resolver.intake.CheckOwner(ctx, principalOf(ctx), uploaded) == nil
		})
		if errors.Is(err, events.ErrNotFound) {
			a.refuse(w, http.StatusNotFound, refused("unknown_file", "this file is not kept here: it has expired or was erased, or this is a replay", nil))
			return
		} else if err != nil {
			a.fail(w, r, err)
			return
		}
		h := w.Header()
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", "attachment")
		h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
		h.Set("Cache-Control", "no-store")
		h.Set("Content-Length", strconv.Itoa(len(data)))
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(partTimeout))
		_, _ = w.Write(data) // the caller notices a short body
	}
}
