package graph

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

const (
	maxForm  = attach.MaxFiles*attach.MaxBytes + events.MaxMailData + 1<<20 // with the headers of its parts
	maxParts = 2 * attach.MaxFiles                                          // browsers also send file fields that are empty

	// partTimeout is for each part to arrive. It lets the largest file through at 1 Mbit/s.
	partTimeout = 3 * time.Minute
)

// mailForm is the body of a request for mail with files: the field data, and parts that have a file name.
type mailForm struct {
	body    io.Reader
	parts   *bodylimit.Form
	hasData bool
}

// takeForm returns nil unless the request has a form. Otherwise it leaves an empty JSON object in its place, so that the
// rest of the request can be checked before any file is read.
func takeForm(w http.ResponseWriter, r *http.Request) (*mailForm, *http.Request) {
	mediaType, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if mediaType != "multipart/form-data" {
		return nil, r
	}
	body, rest := http.MaxBytesReader(w, r.Body, maxForm), r.WithContext(r.Context())
	rest.Body = io.NopCloser(strings.NewReader("{}"))
	return &mailForm{body: body, parts: bodylimit.NewForm(body, params["boundary"])}, rest
}

// formError is a refusal with an HTTP status of its own.
type formError struct {
	status int
	shown  *model.Error
}

func (e *formError) Error() string { return e.shown.Message }

func formTooLarge(argument, format string, args ...any) error {
	return &formError{http.StatusRequestEntityTooLarge, model.Badf(argument, format, args...)}
}

// badForm words an error of bodylimit.Form.
func badForm(err error) error {
	if errors.Is(err, bodylimit.ErrLongHeader) {
		return formTooLarge("body", "nothing was sent: %v", err)
	}
	return model.Badf("body", "nothing was sent: %v", err)
}

// readForm gives valid mail the data and the files of the form. If it reports false, it has answered the request.
func (a *api) readForm(w http.ResponseWriter, r *http.Request, form *mailForm, mail *events.Mail) bool {
	err := a.readParts(w, r, form, mail)
	if err == nil {
		return true
	}
	if r.Header.Get("Idempotency-Key") == "" { // else another request may have sent the mail
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), queryTimeout)
		defer cancel()
		_ = a.deps.Attachments.Discard(ctx, *mail) // else they expire
	} else {
		a.discardFiles(r.Context(), *mail)
	}
	if refused, ok := errors.AsType[*formError](err); ok {
		a.refuse(w, refused.status, refused.shown)
	} else {
		a.fail(w, r, err)
	}
	return false
}

// discardFiles removes the files of a refused upload if its id is another's, or erased. Otherwise the same sender may have
// sent mail with those files, so they stay until they expire or she is erased.
func (a *api) discardFiles(ctx context.Context, mail events.Mail) {
	if len(mail.Attachments) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()

	if a.resolver.intake.CheckOwner(ctx, principalOf(ctx), mail) != nil {
		_ = a.deps.Attachments.Discard(ctx, mail) // else they expire
	}
}

func (a *api) readParts(w http.ResponseWriter, r *http.Request, form *mailForm, mail *events.Mail) error {
	if r.ContentLength > maxForm {
		return formTooLarge("body", "%s, and %s", attach.TooMany, attach.TooLarge)
	}
	if err := a.resolver.intake.Check(r.Context(), principalOf(r.Context()), *mail); err != nil {
		return err
	}
	mail.Baggage.Party = a.resolver.intake.Party(principalOf(r.Context()), *mail)
	queued, cancel := context.WithTimeout(r.Context(), queryTimeout)
	defer cancel()
	leave := a.uploads.enter(queued)
	if leave == nil {
		return model.Unavailablef("too many files are being sent: a node takes %d mails with files at once, and half from one token; try again", maxTransfers)
	}
	defer leave()
	conn := http.NewResponseController(w)
	for range maxParts {
		_ = conn.SetReadDeadline(time.Now().Add(partTimeout))
		part, err := form.parts.Next()
		if err == io.EOF { //nolint:errorlint // it is wrapped if the body ends too early
			_, _ = io.Copy(io.Discard, io.LimitReader(form.body, small))
			_ = conn.SetReadDeadline(time.Time{}) // or it would end the wait for the reply
			return nil
		}
		if err != nil {
			return badForm(err)
		}
		if part.FileName() != "" && part.FormName() != "data" {
			err = a.readFile(r.Context(), part, mail)
		} else {
			err = form.readField(part, mail)
		}
		if err != nil {
			return err
		}
	}
	return formTooLarge("body", "%s", attach.TooMany)
}

func (f *mailForm) readField(part *bodylimit.Part, mail *events.Mail) error {
	data, err := io.ReadAll(io.LimitReader(part, events.MaxMailData+1))
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	switch name := part.FormName(); {
	case err != nil:
		return badForm(err)
	case name != "data" && len(data) == 0:
		return nil
	case name != "data":
		return model.Badf("body", "the field %.40q is not a file; a form has files, as curl -F file=@PATH sends them, and the mail's JSON in the field data", name)
	case f.hasData:
		return model.Badf("data", "it is given twice; keep one")
	case len(data) > events.MaxMailData:
		return formTooLarge("data", "mail may have %d bytes at most; send the rest as a file", events.MaxMailData)
	}
	if err := events.ValidData(data); err != nil {
		return model.Badf("data", "this is %v", err)
	}
	mail.Data, f.hasData = data, true
	return nil
}

// readFile stores one file. A caller can react, so a file that would be left out refuses the whole mail.
func (a *api) readFile(ctx context.Context, part *bodylimit.Part, mail *events.Mail) error {
	err := a.deps.Attachments.Add(ctx, mail, part.FileName(), part.Header.Get("Content-Type"), part)
	if errors.Is(err, bodylimit.ErrBrokenForm) {
		return badForm(err)
	} else if err != nil {
		return model.Unavailablef("the mail was not sent: %v; try again", err)
	}
	why := attach.Refused(*mail)
	switch mail.Attachments[len(mail.Attachments)-1].LeftOut {
	case "":
		return nil
	case attach.OverAllowance:
		return &formError{http.StatusTooManyRequests, refused("over_allowance", why.Error()+"; raise the token's files under allowance.api_tokens of the role", nil)}
	case attach.NoRoom:
		return &formError{http.StatusInsufficientStorage, refused("files_full", why.Error()+"; raise retention.files_size, or make room on the servers' disks", nil)}
	}
	return formTooLarge("body", "%v; the mail was not sent", why)
}
