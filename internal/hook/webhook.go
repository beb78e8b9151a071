package hook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
)

const (
	// MaxBody bounds the body of every delivery but GitHub's.
	MaxBody       = 1 << 20
	maxGitHubBody = 25 << 20
	storeTimeout  = 8 * time.Second // GitHub waits for 10

	maxDeliveryID   = 128
	maxConversation = 128 // as for sendMessage
	maxEventName    = 1024
)

// Webhook returns the route of the company's hook with that name.
func Webhook(c company.Company, name string) (Route, bool) {
	h, found := c.Hooks[name]
	route := Route{Label: name, Secret: h.Secret, MaxBody: MaxBody, Timeout: storeTimeout, Parse: webhook{h, name}.parse}
	switch h.Verify {
	case company.VerifyGitHub:
		route.Verify, route.MaxBody = verifyGitHub, maxGitHubBody
	case company.VerifyStandard:
		route.Verify = verifyStandard
	default:
		route.Verify = verifyBearer
	}
	return route, found
}

type webhook struct {
	company.Hook
	name string
}

// mailData is what the agent reads.
type mailData struct {
	Hook         string          `json:"hook"`
	Event        *string         `json:"event"`
	Body         json.RawMessage `json:"body"`
	OmittedBytes int             `json:"omitted_bytes,omitempty"`
}

func (w webhook) parse(h http.Header, body []byte) (Accepted, error) {
	id, event, body := w.unwrap(h, body)
	if !isLine(id, maxDeliveryID) || strings.ContainsFunc(id, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return Accepted{}, fmt.Errorf("the delivery id is missing, unprintable or over %d bytes", maxDeliveryID)
	}
	if err := events.ValidData(body); err != nil {
		return Accepted{}, fmt.Errorf("the body is %w", err)
	}
	d := mailData{Hook: w.name, Body: body}
	if event != "" && len(event) <= maxEventName {
		d.Event = &event
	}
	data := &document{raw: Marshal(d)}
	if w.Verify == company.VerifyGitHub && event == "ping" || !data.passes(w.When, w.Unless) {
		return Ignored(), nil
	}
	m := &events.Mail{
		Handle: w.To, ID: "hook:" + w.name + ":" + id, Conversation: w.ConversationOf(data.text), Data: data.raw,
		Baggage: events.Baggage{ReplyTo: company.ReplyAddress(w.PostTo)},
	}
	if m.Conversation != "" && !isLine(m.Conversation, maxConversation) {
		m.Conversation = events.Digest(m.Conversation)
	}
	if len(m.Data) > events.MaxMailData {
		d.Body, d.OmittedBytes = nil, len(body)
		m.Data = Marshal(d)
	}
	if err := events.ValidData(m.Data); err != nil { // it is one level deeper than the body
		return Accepted{}, fmt.Errorf("the body is %w", err)
	}
	return Accepted{m, http.StatusAccepted, map[string]string{"id": m.ID}}, nil
}

// unwrap returns a delivery's id, the name of its event and its JSON.
func (w webhook) unwrap(h http.Header, body []byte) (id, event string, payload []byte) {
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	switch w.Verify {
	case company.VerifyGitHub:
		// The signed bytes tell the encoding. Content-Type is not signed, and curl calls everything a form.
		if bytes.HasPrefix(body, []byte("payload=")) {
			form, _ := url.ParseQuery(string(body)) // a malformed payload is left out, and so is not JSON
			body = []byte(form.Get("payload"))
		}
		return h.Get("X-GitHub-Delivery"), h.Get("X-GitHub-Event"), body
	case company.VerifyStandard:
		event, _ = (&document{raw: body}).text("type")
		return h.Get("Webhook-Id"), event, body
	default:
		return cmp.Or(h.Get("Idempotency-Key"), uuid.NewString()), "", body
	}
}

// isLine reports whether s can travel in a header unchanged.
func isLine(s string, limit int) bool {
	return s != "" && len(s) <= limit && utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) && strings.TrimSpace(s) == s
}

// Marshal encodes mail data without escapes for HTML, which would make six bytes of one. v must be encodable.
func Marshal(v any) json.RawMessage {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		panic(err)
	}
	return bytes.TrimSpace(b.Bytes())
}
