package gateway_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// TestWideRequests: the values that the requests of a turn decode to are bounded, alone and together.
func TestWideRequests(t *testing.T) {
	t.Parallel()
	g, began, goOn := serve(t), make(chan struct{}), make(chan struct{})
	var calls atomic.Int32
	wait := tool.New("wait", "Waits.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		if calls.Add(1) == 1 {
			close(began)
			<-goOn
		}
		return json.RawMessage(`"done"`), nil
	})
	defer session.Close()
	expect := func(what, body string, want int) {
		r := request(t.Context(), t, g, session.Token, "")
		r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Error(err)
			return
		}
		defer answer.Body.Close()
		io.Copy(io.Discard, answer.Body) // its end follows that of the handler
		if answer.StatusCode != want {
			t.Errorf("%s: got %d, want %d", what, answer.StatusCode, want)
		}
	}
	call := func(name string, values int) string {
		return `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"` + name + `","arguments":{"a":[` + strings.Repeat(`{"":0},`, values) + `0]}}}`
	}
	const list = `{"jsonrpc":"2.0","method":"tools/list"}`
	expect("a long batch", "["+strings.Repeat(list+",", 100)+list+"]", http.StatusRequestEntityTooLarge)
	expect("a wide request for the SDK", call("other", 10_000), http.StatusRequestEntityTooLarge)

	answered := make(chan struct{})
	go func() {
		defer close(answered)
		expect("a wide call", call("wait", 100_000), http.StatusOK)
	}()
	<-began
	expect("another beside it", call("wait", 100_000), http.StatusRequestEntityTooLarge)
	expect("a long text for the SDK beside it", `{"jsonrpc":"2.0","id":1,"method":"`+strings.Repeat("<", 1<<20)+`"}`, http.StatusRequestEntityTooLarge)
	expect("a light call beside it", call("wait", 1), http.StatusOK)
	close(goOn)
	<-answered
	expect("a wide call after it", call("wait", 100_000), http.StatusOK)
	expect("a wider call alone", call("wait", 200_000), http.StatusRequestEntityTooLarge)
}
