package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
)

func serve(t *testing.T) *gateway.Gateway {
	t.Helper()
	g := listening(t)
	serving(t, g)
	return g
}

func listening(t *testing.T) *gateway.Gateway {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return gateway.New(l)
}

func serving(t *testing.T, g *gateway.Gateway) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- g.Serve(ctx) }()
	t.Cleanup(func() {
		if stop(); <-served != nil {
			t.Error("it did not end in order")
		}
	})
}

// post calls the tool wait with a token, and returns the answer's status.
func post(t *testing.T, g *gateway.Gateway, token string) int {
	status, _ := ask(t, g, token, "")
	return status
}

// ask calls the tool wait under an id of its own, "" for none, and returns the answer.
func ask(t *testing.T, g *gateway.Gateway, token, id string) (status int, text string) {
	answer, err := http.DefaultClient.Do(request(t.Context(), t, g, token, id))
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	defer answer.Body.Close()
	said, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Error(err)
	}
	return answer.StatusCode, string(said)
}

// TestCallThatComesAgain: an agent that did not hear the answer to a call makes it again under the same id. It is
// done once.
func TestCallThatComesAgain(t *testing.T) {
	t.Parallel()
	g, calls := serve(t), 0
	wait := tool.New("wait", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		calls++
		return json.RawMessage(fmt.Sprint(calls)), nil
	})
	defer session.Close()
	for _, c := range []struct{ id, want string }{{"a", "1"}, {"a", "1"}, {"b", "2"}, {"", "3"}, {"", "4"}, {"a", "1"}} {
		if _, text := ask(t, g, session.Token, c.id); !strings.Contains(text, `"text":"`+c.want+`"`) {
			t.Errorf("call %q: got %s, want %s", c.id, text, c.want)
		}
	}
}

// TestOtherCallOfTheSameName: an agent that names its calls anew in each round gets the answer to what it asks.
func TestOtherCallOfTheSameName(t *testing.T) {
	t.Parallel()
	g := serve(t)
	wait := tool.New("wait", "Echoes.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(_ context.Context, _, _ string, args json.RawMessage) (json.RawMessage, error) { return args, nil })
	defer session.Close()
	for _, n := range []string{"1", "2", "1"} {
		r := request(t.Context(), t, g, session.Token, "")
		r.Body = io.NopCloser(strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"wait","arguments":{"n":` + n + `},"_meta":{"callId":"call_0"}}}`))
		r.ContentLength = -1
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil || !strings.Contains(string(text), `{\"n\":`+n+`}`) {
			t.Errorf("call %s: got %s, %v", n, text, err)
		}
	}
}

// TestTokenEndsWithItsTurn: a token opens the tools of its own turn, and nothing once that is over. When
// Close returns, no call is under way.
func TestTokenEndsWithItsTurn(t *testing.T) {
	t.Parallel()
	g := serve(t)
	wait := tool.New("wait", "Waits.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	begun, ended := make(chan string), make(chan string, 1)
	open := func(name string) *gateway.Session {
		return g.Open(t.Context(), []tool.Tool{wait}, func(ctx context.Context, _, _ string, _ json.RawMessage) (json.RawMessage, error) {
			begun <- name
			<-ctx.Done()
			ended <- name
			return nil, ctx.Err()
		})
	}
	one, other := open("one"), open("other")
	defer other.Close()
	if one.Token == other.Token {
		t.Fatal("two turns have one token")
	}
	for _, token := range []string{"", "guess"} {
		if status := post(t, g, token); status != http.StatusUnauthorized {
			t.Errorf("token %q: got %d", token, status)
		}
	}
	answered := make(chan int)
	go func() { answered <- post(t, g, one.Token) }()
	if name := <-begun; name != "one" {
		t.Errorf("the call reached turn %s", name)
	}
	one.Close()
	select {
	case <-ended:
	default:
		t.Error("the turn is over, and a call goes on")
	}
	<-answered
	if status := post(t, g, one.Token); status != http.StatusUnauthorized {
		t.Errorf("after the turn: got %d", status)
	}
}

// TestNoCallAfterTheTurnEnded proves that no call is done after one that ended the turn, although the turn
// is not closed yet.
func TestNoCallAfterTheTurnEnded(t *testing.T) {
	t.Parallel()
	g, calls := serve(t), 0
	wait := tool.New("wait", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	turn, end := context.WithCancel(t.Context())
	session := g.Open(turn, []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		calls++
		end()
		return nil, errors.New("the seat moved")
	})
	defer session.Close()
	for range 100 {
		post(t, g, session.Token)
	}
	if calls != 1 {
		t.Errorf("%d calls were done", calls)
	}
}

// TestNoCallThatWaitedAfterTheTurnEnded: a call that waits for others is not done if one of them ends the turn.
func TestNoCallThatWaitedAfterTheTurnEnded(t *testing.T) {
	for range 20 {
		synctest.Test(t, func(t *testing.T) {
			turn, end := context.WithCancel(t.Context())
			wait := tool.New("wait", "Waits.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
			goOn, calls := make(chan struct{}), atomic.Int32{}
			session := gateway.New(nil).Open(turn, []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
				if calls.Add(1) <= 8 {
					<-goOn
				}
				end()
				return nil, errors.New("the seat moved")
			})
			var calling sync.WaitGroup
			for range 9 {
				calling.Go(func() { session.Call(t.Context()) })
			}
			synctest.Wait()
			goOn <- struct{}{}
			close(goOn)
			calling.Wait()
			session.Close()
			if n := calls.Load(); n != 8 {
				t.Errorf("%d calls were done", n)
			}
		})
	}
}

// TestCloseWaitsForNoAgent: an agent that holds a request open does not keep its turn from ending. The
// turn is over before its agent is ended.
func TestCloseWaitsForNoAgent(t *testing.T) {
	t.Parallel()
	g := serve(t)
	session := g.Open(t.Context(), nil, nil)
	agent, err := net.Dial("tcp", strings.Split(g.URL(), "/")[2])
	if err != nil {
		t.Fatal(err)
	}
	defer agent.Close()
	fmt.Fprintf(agent, "POST /mcp HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n"+
		"Accept: application/json, text/event-stream\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n", session.Token)
	if line, err := bufio.NewReader(agent).ReadString('\n'); !strings.Contains(line, "100 Continue") { // it is being read
		t.Fatalf("got %q, %v", line, err)
	}
	closed := make(chan struct{})
	go func() { session.Close(); close(closed) }()
	select {
	case <-closed:
	case <-time.After(30 * time.Second):
		t.Error("the turn does not end before its agent's request")
	}
}
