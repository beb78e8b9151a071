package gateway_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// TestManyRequests: an agent that sends more requests than the node can keep is refused, until some are answered.
func TestManyRequests(t *testing.T) {
	t.Parallel()
	g := serve(t)
	wait := tool.New("wait", "Answers.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		return json.RawMessage(`"done"`), nil
	})
	defer session.Close()
	client := &http.Client{Transport: &http.Transport{ExpectContinueTimeout: time.Hour}} // it sends a body once that is read
	defer client.CloseIdleConnections()
	var asking sync.WaitGroup
	var bodies []*io.PipeWriter
	for range 32 {
		r := request(t.Context(), t, g, session.Token, "")
		body, sends := io.Pipe()
		r.Body, r.ContentLength = body, -1
		r.Header.Set("Expect", "100-continue")
		asking.Go(func() {
			if answer, err := client.Do(r); err != nil {
				t.Error(err)
			} else {
				answer.Body.Close()
			}
		})
		if _, err := sends.Write([]byte("{")); err != nil {
			t.Fatal(err)
		}
		bodies = append(bodies, sends)
	}
	if status, text := ask(t, g, session.Token, ""); status != http.StatusServiceUnavailable || !strings.Contains(text, "too many calls at once") {
		t.Errorf("beside them: %d %s", status, text)
	}
	for _, sends := range bodies {
		_ = sends.Close()
	}
	asking.Wait()
	if status, text := ask(t, g, session.Token, ""); status != http.StatusOK {
		t.Errorf("after them: %d %s", status, text)
	}
}
