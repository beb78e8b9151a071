package mcpclient_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
)

// TestNoReplayAfterHTTP2Reset: net/http by itself repeats a POST whose stream is reset with PROTOCOL_ERROR.
func TestNoReplayAfterHTTP2Reset(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var received atomic.Int32
	var serving sync.WaitGroup
	defer serving.Wait()
	defer l.Close()
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			resetFirstStream(conn, func() {
				if received.Add(1) > 1 {
					cancel()
				}
			})
			defer conn.Close()
		}
	})
	transport := &http.Transport{Protocols: &http.Protocols{}}
	transport.Protocols.SetUnencryptedHTTP2(true)
	_, err = mcpclient.Endpoint{URL: "http://" + l.Addr().String(), Transport: transport}.Connect(ctx, func() {})
	if received.Load() != 1 || err == nil || errors.As(err, new(*mcpclient.RefusedError)) {
		t.Errorf("the request arrived %d times and ended with %v, want once with an unknown outcome", received.Load(), err)
	}
}

// resetFirstStream reads HTTP/2 frames up to the first DATA frame, and resets its stream.
func resetFirstStream(conn net.Conn, received func()) {
	const preface, data, reset, settings, protocolError = 24, 0, 3, 4, 1
	io.CopyN(io.Discard, conn, preface)
	conn.Write([]byte{0, 0, 0, settings, 0, 0, 0, 0, 0})
	for header := make([]byte, 9); ; {
		if _, err := io.ReadFull(conn, header); err != nil {
			return
		}
		io.CopyN(io.Discard, conn, int64(header[1])<<8|int64(header[2]))
		if header[3] == data {
			received()
			conn.Write(slices.Concat([]byte{0, 0, 4, reset, 0}, header[5:], []byte{0, 0, 0, protocolError}))
			return
		}
	}
}

// TestRequestsOfTheServerAreAnswered: a server that pings, or asks for what the client lacks, is not left waiting.
func TestRequestsOfTheServerAreAnswered(t *testing.T) {
	answered := make(chan string, 2)
	server := mcptest.New(t, mcptest.Handlers{
		http.MethodPost: func(r *mcptest.Request) { answered <- string(r.ID) },
		"tools/call": func(r *mcptest.Request) {
			for _, method := range []string{"ping", "roots/list"} { // under the id of the call, which must not end it
				r.Stream(`data: {"jsonrpc":"2.0","id":` + string(r.ID) + `,"method":"` + method + "\"}\n\n")
				<-answered
			}
			r.Stream("data: " + r.Response("7") + "\n\n")
		},
	})
	s, err := mcpclient.Endpoint{URL: server.URL}.Connect(t.Context(), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	if got, err := s.Call(t.Context(), "tools/call", nil); string(got) != "7" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestErrorsAsServersWriteThem(t *testing.T) {
	sent := make(chan string, 1)
	server := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		r.Stream(`data: {"jsonrpc":"2.0","id":` + string(r.ID) + `,"error":` + <-sent + "}\n\n")
	}})
	s, err := mcpclient.Endpoint{URL: server.URL}.Connect(t.Context(), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	for text, want := range map[string]mcpclient.RPCError{
		`"boom"`:                                    {Message: "boom"},
		`{"code":"ENOENT","message":"no file"}`:     {Message: "no file"},
		`{"code":-1,"message":"no","data":{}}`:      {Code: -1, Message: "no"},
		`{"code":-1,"message":"no","data":""}`:      {Code: -1, Message: "no"},
		`{"message":"Invalid params","data":"eur"}`: {Message: "Invalid params: eur"},
	} {
		sent <- text
		_, err := s.Call(t.Context(), "tools/call", nil)
		if got, ok := errors.AsType[*mcpclient.RPCError](err); !ok || *got != want {
			t.Errorf("%s: got %#v, want %+v", text, err, want)
		}
	}
}

func TestEvents(t *testing.T) {
	for _, c := range []struct{ stream, data, lastID string }{
		{"\ufeffdata:1\r\ndata: 2\r\n\r\n", "1\n2\n", ""},
		{": comment\n\nevent: other\nid: a\ndata: 1\n\nevent: message\ndata: 2\n\n", "2\n", "a"},
		{"id: a\n\nid: b\ndata: {\"half", "", "a"}, // else the resumed stream would skip b
		{"data: {}", "{}\n", ""},
	} {
		if events, lastID := mcpclient.ReadEvents(strings.NewReader(c.stream)); strings.Join(events, "|") != c.data || lastID != c.lastID {
			t.Errorf("%q: got %q up to %q, want %q up to %q", c.stream, events, lastID, c.data, c.lastID)
		}
	}
}

// FuzzEvents: no noise keeps the event after it from being read, however the stream is split.
func FuzzEvents(f *testing.F) {
	f.Add("event: x\nretry: 99999999999\nid\ndata")
	f.Fuzz(func(t *testing.T, noise string) {
		events, lastID := mcpclient.ReadEvents(iotest.HalfReader(strings.NewReader(noise + "\n\nid: z\ndata: 1\n\n")))
		if len(events) == 0 || events[len(events)-1] != "1\n" || lastID != "z" {
			t.Errorf("got %q up to %q", events, lastID)
		}
	})
}
