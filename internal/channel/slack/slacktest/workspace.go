// Package slacktest stands in for Slack: a small Web API in memory, a proxy that adds faults and paging to it or to
// an emulator, and signed events.
package slacktest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

// Message is a message as the Web API has it.
type Message struct {
	TS       string          `json:"ts"`
	ThreadTS string          `json:"thread_ts,omitempty"`
	User     string          `json:"user"`
	Text     string          `json:"text"`
	Blocks   json.RawMessage `json:"blocks,omitempty"`
	Metadata json.RawMessage `json:"metadata,omitempty"`
	Reaction string          `json:"reaction,omitempty"` // the newest; Slack has a list
}

// Workspace is a Web API in which every channel exists, and a token is its user's id.
type Workspace struct {
	mu       sync.Mutex
	channels map[string][]Message
}

// ServeHTTP implements http.Handler.
func (s *Workspace) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	user, channel := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), r.FormValue("channel")
	response := map[string]any{"ok": true}
	switch path.Base(r.URL.Path) {
	case "auth.test":
		response["user_id"] = user
	case "apps.connections.open":
		response["url"] = "ws://127.0.0.1:1/link?ticket=" + Ticket
	case "reactions.add", "reactions.remove":
		for i, m := range s.channels[channel] {
			if m.TS == r.FormValue("timestamp") {
				s.channels[channel][i].Reaction = map[bool]string{true: r.FormValue("name")}[strings.HasSuffix(r.URL.Path, "add")]
			}
		}
	case "conversations.open":
		response["channel"] = map[string]string{"id": "D" + r.FormValue("users")}
	case "chat.update":
		for i, m := range s.channels[channel] {
			if m.TS == r.FormValue("ts") {
				s.channels[channel][i].Text, s.channels[channel][i].Blocks = r.FormValue("text"), []byte(r.FormValue("blocks"))
			}
		}
	case "chat.postMessage":
		m := Message{
			TS: fmt.Sprintf("%d.%06d", time.Now().Unix(), len(s.channels[channel])), ThreadTS: r.FormValue("thread_ts"), User: user,
			Text: r.FormValue("text"), Blocks: []byte(r.FormValue("blocks")), Metadata: []byte(r.FormValue("metadata")),
		}
		if s.channels == nil {
			s.channels = map[string][]Message{}
		}
		s.channels[channel], response["ts"] = append(s.channels[channel], m), m.TS
	default: // conversations.replies, or without ts conversations.history
		found := []Message{}
		for _, m := range s.channels[channel] {
			if r.FormValue("include_all_metadata") != "1" {
				m.Metadata = nil
			}
			if ts := r.FormValue("ts"); m.TS == ts || m.ThreadTS == ts {
				found = append(found, m)
			}
		}
		response["messages"] = found
	}
	_ = json.NewEncoder(w).Encode(response)
}

// Event returns the body of an event about a message. kind is app_mention, or message for a direct message.
func Event(kind, channel string, m Message) string {
	body, _ := json.Marshal(map[string]any{"type": "event_callback", "event": struct {
		Message
		Type        string `json:"type"`
		Channel     string `json:"channel"`
		ChannelType string `json:"channel_type,omitempty"`
	}{m, kind, channel, map[string]string{"message": "im"}[kind]}})
	return string(body)
}

// Sign returns the headers with which Slack would send body at that time.
func Sign(secret, body string, at time.Time) http.Header {
	mac := hmac.New(sha256.New, []byte(secret))
	fmt.Fprintf(mac, "v0:%d:%s", at.Unix(), body)
	return http.Header{"X-Slack-Request-Timestamp": {fmt.Sprint(at.Unix())}, "X-Slack-Signature": {fmt.Sprintf("v0=%x", mac.Sum(nil))}}
}
