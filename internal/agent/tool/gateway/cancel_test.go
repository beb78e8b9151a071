package gateway_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
)

// TestCancellation: a client that keeps its request open cancels a call with a notification, and that call alone.
func TestCancellation(t *testing.T) {
	t.Parallel()
	for _, transport := range []string{"http", "bridge"} {
		t.Run(transport, func(t *testing.T) {
			g, begun := serve(t), make(chan context.Context)
			var sending sync.WaitGroup
			defer sending.Wait()
			session := g.Open(t.Context(), []tool.Tool{tool.New[struct{}]("wait", "Waits.", false, nil)}, func(ctx context.Context, _, _ string, _ json.RawMessage) (json.RawMessage, error) {
				begun <- ctx
				<-ctx.Done()
				return nil, ctx.Err()
			})
			defer session.Close()
			in, stdin := io.Pipe()
			defer stdin.Close()
			sending.Go(func() { gateway.Bridge(t.Context(), in, io.Discard, g.URL(), session.Token) })
			send := func(message string) {
				if transport == "bridge" {
					fmt.Fprintln(stdin, message)
					return
				}
				r, _ := http.NewRequest(http.MethodPost, g.URL(), strings.NewReader(message))
				r.Header.Set("Authorization", "Bearer "+session.Token)
				sending.Go(func() {
					if response, err := http.DefaultClient.Do(r); err == nil {
						io.Copy(io.Discard, response.Body)
						response.Body.Close()
					}
				})
			}
			send(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"wait"}}`)
			first := <-begun
			send(`{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"wait"}}`)
			second := <-begun
			send(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":2}}`)
			if <-second.Done(); first.Err() != nil {
				t.Error("the other call was canceled, too")
			}
		})
	}
}

// TestLateRepeatIsNotMade: an outside call is not made again under its id, even when its answer is no longer kept.
func TestLateRepeatIsNotMade(t *testing.T) {
	t.Parallel()
	g, calls := serve(t), 0
	session := g.Open(t.Context(), []tool.Tool{tool.New[struct{}]("wait", "Pays.", true, nil)}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		calls++
		return json.RawMessage(`1`), nil
	})
	defer session.Close()
	for i := range 20 {
		ask(t, g, session.Token, fmt.Sprint("call", i))
	}
	if _, text := ask(t, g, session.Token, "call0"); calls != 20 || !strings.Contains(text, "is not made again") {
		t.Errorf("got %s after %d calls", text, calls)
	}
}
