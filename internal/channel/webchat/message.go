package webchat

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

const (
	maxText       = 8000      // characters
	maxBody       = 128 << 10 // bytes of a message before its first file
	uploadTimeout = 5 * time.Minute
)

var errTooLong = errors.New("the text is too long")

var idPattern = lazy.Regexp(`^[\w-]{1,48}$`)

// mailData is what the agent reads.
type mailData struct {
	Text string `json:"text"`
	User string `json:"user,omitempty"` // the id that the site has signed
}

// message is a visitor's message, read up to its first file.
type message struct {
	id, text string
	form     *bodylimit.Form
	file     *bodylimit.Part // the first; nil if it has none
}

// receive stores a message as mail, and then in the transcript. In that order, whatever a visitor sees has its mail,
// and a message that the transcript has is a repeat.
func (s *Server) receive(r *request) *refusal {
	who, refused := s.authenticate(r)
	if refused != nil {
		return refused
	}
	m, refused := readMessage(r)
	if refused != nil {
		return refused
	}
	switch blocked, err := s.blocked(r, who.Visitor); {
	case err != nil:
		return unavailable(err)
	case blocked: // if she were told, she would start a new chat
		return r.respond(http.StatusAccepted, map[string]string{"id": m.id})
	}
	party, refused := s.partyOf(r, who.Visitor)
	if refused != nil {
		return refused
	}
	timeout := storeTimeout
	if m.file != nil {
		release := s.takeSlot(r, &s.uploads, party)
		if release == nil {
			return unavailable(errors.New("no room for another upload"))
		}
		defer release()
		defer hook.Protect(r.Request)()
		timeout = uploadTimeout
	}
	// Once the mail is stored the entry must follow, even if the visitor has left.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), timeout)
	defer cancel()
	repeat, _, err := s.deps.Store.find(ctx, who.Visitor, FromVisitor, m.id)
	if err != nil {
		return unavailable(err)
	}
	if !repeat {
		refused = s.store(ctx, r, who, party, m)
	}
	if refused != nil {
		return refused
	}
	return r.respond(http.StatusAccepted, map[string]string{"id": m.id})
}

func (r *request) messageID() (string, *refusal) {
	id := r.Header.Get("Idempotency-Key")
	if !idPattern.MatchString(id) {
		return "", misused(http.StatusBadRequest, "Idempotency-Key must be the message's id: 1 to 48 letters, digits, '-' and '_'.")
	}
	return id, nil
}

// readMessage reads JSON, or a form whose field text comes before its files.
func readMessage(r *request) (m message, refused *refusal) {
	if m.id, refused = r.messageID(); refused != nil {
		return m, refused
	}
	var err error
	mediaType, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if !strings.HasPrefix(mediaType, "multipart/") || params["boundary"] == "" { // it is not a form
		var body mailData
		err = json.NewDecoder(http.MaxBytesReader(nil, r.Body, maxBody)).Decode(&body)
		m.text = body.Text
	} else if r.ContentLength < 0 {
		return m, misused(http.StatusLengthRequired, "A form needs a Content-Length.")
	} else if r.ContentLength > maxUpload {
		return m, refuse(http.StatusRequestEntityTooLarge, texts.TooLarge)
	} else {
		err = m.readText(r.Body, params["boundary"])
	}
	m.text = strings.TrimSpace(strings.ReplaceAll(strings.ToValidUTF8(m.text, "\uFFFD"), "\r\n", "\n"))
	switch {
	case errors.As(err, new(*http.MaxBytesError)) || utf8.RuneCountInString(m.text) > maxText:
		return m, &refusal{
			status: http.StatusRequestEntityTooLarge, message: r.words.Get(texts.TooLong, "max", strconv.Itoa(maxText)), cause: errTooLong,
		}
	case errors.Is(err, bodylimit.ErrLongHeader):
		return m, badForm(err)
	case err != nil:
		return m, misused(http.StatusBadRequest, `Send {"text":"…"}, or a form with the field text and then the files.`)
	case m.text == "" && m.file == nil:
		return m, refuse(http.StatusBadRequest, texts.Empty)
	case m.file != nil && r.role.Web.Limits.Files == 0:
		return m, refuse(http.StatusRequestEntityTooLarge, texts.NoFiles)
	}
	return m, nil
}

// readText reads a form up to the bytes of its first file. No slot or limit applies yet, so it reads maxBody at most.
func (m *message) readText(body io.Reader, boundary string) error {
	head := &io.LimitedReader{R: body, N: maxBody}
	m.form = bodylimit.NewForm(head, boundary)
	part, err := m.form.Next()
	if err == nil && part.FileName() == "" && part.FormName() == "text" {
		var text []byte
		if text, err = io.ReadAll(part); err == nil {
			part, err = m.form.Next()
		}
		m.text = string(text)
	}
	switch {
	case err == io.EOF: //nolint:errorlint // a wrapped EOF is a form that was cut off
		return nil
	case err != nil && head.N == 0:
		return &http.MaxBytesError{Limit: maxBody}
	}
	m.file, head.N = part, maxUpload
	return err
}

// charge adds to the day's counts, or refuses if that would pass a limit.
func (s *Server) charge(ctx context.Context, r *request, v Visitor, more count) *refusal {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	select {
	case s.charging <- struct{}{}:
		defer func() { <-s.charging }()
	case <-ctx.Done():
		return unavailable(errors.New("too many messages wait to be counted"))
	}
	err := s.deps.Store.charge(ctx, v.Seat, quotas(r.role, v, r.address), time.Now().In(r.company.Location()), more)
	switch over, _ := errors.AsType[limitError](err); {
	case over == "files":
		return &refusal{status: http.StatusTooManyRequests, text: texts.NoMoreFilesToday, cause: err}
	case over != "":
		return &refusal{status: http.StatusTooManyRequests, text: texts.NoMoreMessagesToday, cause: err}
	case err != nil:
		return unavailable(err)
	}
	return nil
}

// mail returns the mail of a message, without its files.
func (c caller) mail(party allowance.Party, m message) events.Mail {
	return events.Mail{
		Handle: c.Seat, Type: events.ExternalNotification, ID: c.mailID(m.id), Data: hook.Marshal(mailData{m.text, c.user}),
		Conversation: c.String(), Sender: c.String(), SenderName: c.name,
		Baggage: events.Baggage{ReplyTo: c.String(), Party: party.String(), Requester: c.requester()},
	}
}

// blocked must be asked before anything is counted, or a blocked visitor could use up the day's limits of all.
func (s *Server) blocked(r *request, v Visitor) (bool, error) {
	if s.deps.Blocked == nil {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	return s.deps.Blocked(ctx, v.String())
}

func (s *Server) store(ctx context.Context, r *request, who caller, party allowance.Party, m message) *refusal {
	if refused := s.checkBudget(ctx, who.Visitor, party); refused != nil {
		return refused
	}
	if m.file == nil { // else it is counted with its first file
		if refused := s.charge(ctx, r, who.Visitor, count{Messages: 1}); refused != nil {
			return refused
		}
	}
	mail := who.mail(party, m)
	if refused := s.attach(ctx, r, who.Visitor, &mail, m); refused != nil {
		return refused
	}
	entry := Entry{ID: m.id, From: FromVisitor, Text: m.text, At: time.Now().UTC()}
	for _, a := range mail.Attachments {
		entry.Files = append(entry.Files, File{a.Name, a.Bytes})
	}
	_, err := s.deps.Intake.Submit(ctx, who.principal(), mail)
	if errors.Is(err, intake.ErrIDInUse) {
		return misused(http.StatusConflict, "Another message has this Idempotency-Key. Send this one with a new key.")
	}
	if err == nil {
		err = s.deps.Store.Append(ctx, who.Visitor, entry)
	}
	if err != nil {
		return unavailable(err)
	}
	return nil
}

// attach stores the files of a message. It stops at the first that is left out, since the visitor can choose again.
func (s *Server) attach(ctx context.Context, r *request, v Visitor, mail *events.Mail, m message) *refusal {
	if m.file == nil {
		return nil
	}
	control, deadline := http.NewResponseController(r.w), time.Now().Add(uploadTimeout)
	_, _ = control.SetReadDeadline(deadline), control.SetWriteDeadline(deadline.Add(storeTimeout)) // else the listener's own apply
	var err error
	for part := m.file; err == nil; part, err = m.form.Next() {
		if part.FileName() == "" {
			return misused(http.StatusBadRequest, "Only files may follow the field text.")
		}
		if refused := s.attachFile(ctx, r, v, mail, part); refused != nil {
			return refused
		}
	}
	if err != io.EOF { //nolint:errorlint // a wrapped EOF is a form that was cut off
		return badForm(err)
	}
	return nil
}
