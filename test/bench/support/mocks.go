package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// mocksAt is fixed, because seeded data has it in its company.
const mocksAt = "127.0.0.1:27001"

// The script of the model.
const (
	thinksFor = 500 * time.Millisecond // before each of a turn's two answers
	pieces    = 100                    // of the reply
	pieceGap  = 20 * time.Millisecond
	turnTakes = 2*thinksFor + pieces*pieceGap
	lastWord  = "Regards."
	// The model answers at once if a request has this word. The messages that test whether a system is ready have it.
	noWaits = "hello"
)

// mocks are a model and a shop.
type mocks struct {
	first atomic.Pointer[[]byte] // request to the model
}

// serve answers until stop is called.
func (m *mocks) serve(ctx context.Context) (stop func(), err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", mocksAt)
	if err != nil {
		return nil, err
	}
	routes := http.NewServeMux()
	routes.HandleFunc("POST /v1/chat/completions", m.model)
	routes.HandleFunc("POST /mcp", shop)
	server := &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // if it fails, so do the turns
	return func() {
		_ = server.Close()
		serving.Wait()
	}, nil
}

// model answers a customer with a call, which writes in one case of five, and the call's result with a streamed reply.
func (m *mocks) model(w http.ResponseWriter, r *http.Request) {
	var request struct{ Messages []struct{ Role string } }
	body, err := io.ReadAll(r.Body)
	if err != nil || json.Unmarshal(body, &request) != nil || len(request.Messages) == 0 {
		http.Error(w, "no messages", http.StatusBadRequest)
		return
	}
	m.first.CompareAndSwap(nil, &body)
	think, gap := thinksFor, pieceGap
	if bytes.Contains(body, []byte(noWaits)) {
		think, gap = 0, 0
	}
	w.Header().Set("Content-Type", "text/event-stream")
	say := func(delta, finish string) {
		fmt.Fprintf(w, `data: {"id":"c","object":"chat.completion.chunk","model":"m","choices":[{"index":0,"delta":%s,"finish_reason":%s}]}`+"\n\n", delta, finish)
		if gap > 0 {
			w.(http.Flusher).Flush()
		}
	}
	retry.Sleep(r.Context(), think)
	if request.Messages[len(request.Messages)-1].Role == "tool" {
		began := time.Now()
		for i, word := range append(words(pieces-1), lastWord) {
			if wait := time.Until(began.Add(time.Duration(i+1) * gap)); wait > 0 {
				retry.Sleep(r.Context(), wait)
			}
			say(fmt.Sprintf(`{"content":%q}`, word), "null")
		}
		say("{}", `"stop"`)
	} else {
		tool := "shop__lookup"
		if rand.IntN(5) == 0 {
			tool = "shop__note"
		}
		say(fmt.Sprintf(`{"role":"assistant","tool_calls":[{"index":0,"id":"c%d","type":"function","function":{"name":%q,"arguments":"{\"order\":%d}"}}]}`,
			rand.Int64(), tool, rand.Int32()), "null")
		say("{}", `"tool_calls"`)
	}
	fmt.Fprint(w, `data: {"choices":[],"usage":{"prompt_tokens":1500,"completion_tokens":100,"total_tokens":1600}}`+"\n\ndata: [DONE]\n\n")
}

// shop is an MCP server with one tool that reads and one that writes.
func shop(w http.ResponseWriter, r *http.Request) {
	var request struct {
		ID     json.RawMessage
		Method string
	}
	if json.NewDecoder(r.Body).Decode(&request) != nil || request.ID == nil {
		w.WriteHeader(http.StatusAccepted)
		return
	}
	const schema = `"inputSchema":{"type":"object","properties":{"order":{"type":"integer"}}}`
	answer := `"error":{"code":-32601,"message":"unknown"}`
	switch request.Method {
	case "initialize":
		answer = `"result":{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"shop","version":"1"}}`
	case "ping":
		answer = `"result":{}`
	case "tools/list":
		answer = `"result":{"tools":[{"name":"lookup",` + schema + `,"annotations":{"readOnlyHint":true}},{"name":"note",` + schema + `}]}`
	case "tools/call":
		answer = fmt.Sprintf(`"result":{"content":[{"type":"text","text":%q}]}`, strings.Join(words(80), ""))
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,%s}`, request.ID, answer)
}

// restateAgent returns the source of the handler for Restate, with the prompt and the tools that Tenure has sent.
func (m *mocks) restateAgent() (string, error) {
	first := m.first.Load()
	if first == nil {
		return "", errors.New("no request of Tenure has shown the prompt and the tools")
	}
	return fmt.Sprintf("const mocks = 'http://%s';\nconst {messages: [prompt], tools} = %s;\n%s", mocksAt, *first, agent), nil
}
