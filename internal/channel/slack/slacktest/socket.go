package slacktest

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"github.com/coder/websocket"
)

// Ticket is the secret part of the address of a connection in Socket Mode.
const Ticket = "made-up-ticket"

// A Link is Slack's end of a connection in Socket Mode. It exists only where a Proxy is the transport.
type Link struct {
	conn *websocket.Conn
	acks chan string
	sent int
}

type hijacked struct {
	*httptest.ResponseRecorder
	conn net.Conn
}

func (h hijacked) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return h.conn, bufio.NewReadWriter(bufio.NewReader(h.conn), bufio.NewWriter(h.conn)), nil
}

func (p *Proxy) link(r *http.Request) (*http.Response, error) {
	client, server := net.Pipe()
	w := hijacked{httptest.NewRecorder(), server}
	conn, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil, err
	}
	l := &Link{conn: conn, acks: make(chan string, 64)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.links = append(p.links, l)
	ctx := context.WithoutCancel(r.Context())
	go func() { // until the node closes its end
		l.serve(ctx)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.links = slices.DeleteFunc(p.links, func(other *Link) bool { return other == l })
	}()
	return &http.Response{StatusCode: w.Code, Header: w.Header(), Body: client}, nil
}

func (l *Link) serve(ctx context.Context) {
	defer l.conn.CloseNow()
	for l.Send(ctx, `{"type":"hello"}`); ; {
		_, data, err := l.conn.Read(ctx)
		var ack struct {
			ID string `json:"envelope_id"`
		}
		if err != nil || json.Unmarshal(data, &ack) != nil {
			return
		}
		l.acks <- ack.ID
	}
}

// Links returns the open connections, the oldest first.
func (p *Proxy) Links() []*Link {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.links)
}

// Send sends a message, if the connection is open.
func (l *Link) Send(ctx context.Context, message string) {
	_ = l.conn.Write(ctx, websocket.MessageText, []byte(message))
}

// Push sends the body of an event, and reports whether it was acknowledged within Slack's 3 seconds.
func (l *Link) Push(ctx context.Context, body string) bool { return l.push(ctx, "events_api", body) }

// Interact is Push for the use of a block.
func (l *Link) Interact(ctx context.Context, payload string) bool {
	return l.push(ctx, "interactive", payload)
}

func (l *Link) push(ctx context.Context, kind, body string) bool {
	l.sent++
	id := fmt.Sprint("envelope-", l.sent)
	l.Send(ctx, fmt.Sprintf(`{"type":%q,"envelope_id":%q,"accepts_response_payload":false,"payload":%s}`, kind, id, body))
	for late := time.After(3 * time.Second); ; {
		select {
		case acked := <-l.acks:
			if acked == id {
				return true
			}
		case <-late:
			return false
		}
	}
}
