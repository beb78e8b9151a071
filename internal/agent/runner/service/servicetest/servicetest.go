// Package servicetest is a service for tests. It needs no socket, and so runs in virtual time.
package servicetest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
)

// Unauthorized is the Status with which a Server accepts a connection, and then refuses its token.
const Unauthorized = 4401

// A Server gives each turn to Agent.
type Server struct {
	Agent func(*Turn)

	Status  atomic.Int64 // with which handshakes are answered; 0 accepts them
	Breaks  atomic.Bool  // makes Dial fail, with another text each time
	Token   atomic.Value // the Authorization of the last handshake
	Open    atomic.Int64 // connections
	Opened  atomic.Int64
	Turns   atomic.Int64
	Signs   atomic.Int64 // of life
	Goodbye atomic.Value // the type of the last line that has ended a turn
}

// A Turn is one turn on a connection.
type Turn struct {
	Context context.Context // ends with the connection
	Socket  *websocket.Conn
	Line    string

	Run     string
	Attempt int
	TTL     time.Duration `json:"-"`
	Resume  json.RawMessage
	Events  []struct {
		ID   string
		Data struct{ Text string }
	}

	results chan string
}

// Text returns that of the turn's first mail.
func (t *Turn) Text() string { return t.Events[0].Data.Text }

// Send sends a message as it is, and reports whether the connection took it.
func (t *Turn) Send(message string) bool {
	return t.Socket.Write(t.Context, websocket.MessageText, []byte(message)) == nil
}

// Write sends a line with the turn's run and further fields.
func (t *Turn) Write(fields string) bool { return t.Send(fmt.Sprintf(`{"run":%q,%s}`, t.Run, fields)) }

// Done ends the turn with a text.
func (t *Turn) Done(reply string) { t.Write(fmt.Sprintf(`"type":"done","reply":%q`, reply)) }

// Call returns the result line of a call, or "" if the connection ends first.
func (t *Turn) Call(tool, args string) string {
	t.Write(fmt.Sprintf(`"type":"call","id":"1","tool":%q,"args":%s`, tool, args))
	select {
	case result := <-t.results:
		return result
	case <-t.Context.Done():
		return ""
	}
}

// Dial connects to the server, which serves the connection until the caller closes it.
func (s *Server) Dial(context.Context, string, string) (net.Conn, error) {
	if s.Breaks.Load() {
		return nil, fmt.Errorf("read tcp 127.0.0.1:%d: connection reset by peer", time.Now().UnixMilli()%65535)
	}

	here, there := net.Pipe()
	server := http.Server{Handler: s, ReadHeaderTimeout: time.Minute}
	_ = server.Serve(&oneConn{there}) // it returns once it has accepted the connection

	return here, nil
}

type oneConn struct{ conn net.Conn }

func (*oneConn) Addr() net.Addr { return &net.TCPAddr{} }
func (*oneConn) Close() error   { return nil }

func (l *oneConn) Accept() (net.Conn, error) {
	conn := l.conn
	l.conn = nil
	if conn == nil {
		return nil, net.ErrClosed
	}

	return conn, nil
}

// ServeHTTP serves one connection. A redirect leads to a path that accepts it.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.Token.Store(r.Header.Get("Authorization"))
	status := int(s.Status.Load())
	if status != 0 && status != Unauthorized && r.URL.Path != "/elsewhere" {
		http.Redirect(w, r, "/elsewhere", status)
		return
	}

	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return
	}
	defer func() { _ = socket.CloseNow() }()
	if status == Unauthorized {
		_ = socket.Close(Unauthorized, "")
		return
	}

	s.Opened.Add(1)
	s.Open.Add(1)
	defer s.Open.Add(-1)
	socket.SetReadLimit(1 << 20)
	s.serve(r.Context(), socket)
}

func (s *Server) serve(ctx context.Context, socket *websocket.Conn) {
	var agents sync.WaitGroup
	defer agents.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	results := make(chan string, 1)
	for {
		var line struct {
			Turn
			Type     string
			LeaseTTL int64 `json:"lease_ttl_ms"`
		}
		_, message, err := socket.Read(ctx)
		if err != nil || json.Unmarshal(message, &line) != nil {
			return
		}

		switch line.Type {
		case "turn":
			s.Turns.Add(1)
			turn := &Turn{
				Context: ctx, Socket: socket, Line: string(message), Run: line.Run, Attempt: line.Attempt, Resume: line.Resume,
				Events: line.Events, TTL: time.Duration(line.LeaseTTL) * time.Millisecond, results: results,
			}
			agents.Go(func() { s.Agent(turn) })
		case "alive":
			s.Signs.Add(1)
		case "result":
			select {
			case results <- string(message):
			default: // the agent does not wait for its results
			}
		default:
			s.Goodbye.Store(line.Type)
		}
	}
}
