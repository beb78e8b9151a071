package hook

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

const (
	// MaxBody bounds the body of a delivery, unless its sender is known to send more.
	MaxBody      = 1 << 20
	storeTimeout = 8 * time.Second // GitHub waits for 10

	maxDeliveryID   = 128
	maxConversation = 128 // as for sendMessage
	maxEventName    = 1024
)

// Webhook returns the route of the company's hook with that name.
func Webhook(c company.Company, name string) (Route, bool) {
	h, found := c.Hooks[name]
	from, known := senders[h.Verify]
	return Route{Label: name, Secret: h.Secret, MaxBody: from.maxBody, Timeout: storeTimeout, Verify: from.verify, Parse: webhook{h, name, from}.parse}, found && known
}

type webhook struct {
	company.Hook
	name string
	from sender
}

// mailData is what the agent reads.
type mailData struct {
	Hook         string          `json:"hook"`
	Event        *string         `json:"event"`
	Body         json.RawMessage `json:"body"`
	OmittedBytes int             `json:"omitted_bytes,omitempty"`
}

func (w webhook) parse(h http.Header, body []byte) (Accepted, error) {
	body = payload(w.Verify, body)
	id, event := w.from.identify(h, &document{raw: body})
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
		Handle: w.To, ID: events.HookMailPrefix + w.name + ":" + id, Conversation: w.ConversationOf(data.text), Data: data.raw,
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
	return Accepted{Mail: m, Status: w.from.stored, Response: map[string]string{"id": m.ID}}, nil
}

// isLine reports whether s can travel in a header unchanged.
func isLine(s string, limit int) bool {
	return s != "" && len(s) <= limit && utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) && strings.TrimSpace(s) == s
}

// Marshal is plainjson.Marshal for a value that always encodes.
func Marshal(v any) json.RawMessage {
	data, err := plainjson.Marshal(v)
	if err != nil {
		panic(err)
	}
	return data
}
