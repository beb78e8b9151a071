package gateway

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
)

// maxMessage is the longest message that Bridge passes on, in bytes.
const maxMessage = 16 << 20

// Bridge connects an MCP client that speaks over stdin and stdout, a message a line, with the endpoint at url. It
// returns when in ends and all answers are written.
func Bridge(ctx context.Context, in io.Reader, out io.Writer, url, token string) error {
	b := &bridge{url: url, token: token, out: out}
	slots := make(chan struct{}, 2*maxCalls) // more wait in the client
	var requests inFlight
	var asking sync.WaitGroup
	defer asking.Wait()
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxMessage)
	for lines.Scan() {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		message := bytes.Clone(lines.Bytes())
		var asked request
		if json.Unmarshal(message, &asked) == nil && asked.Method == methodCancelled {
			requests.cancel(asked.Params.RequestID) // passed on, it could overtake its request
			continue
		}
		slots <- struct{}{}
		until, done := requests.add(ctx, &asked)
		asking.Go(func() {
			defer func() { done(); <-slots }()
			if err := b.pass(until, message); err != nil && (until.Err() == nil || ctx.Err() != nil) { // a canceled request has no answer
				b.fail(message, err)
			}
		})
	}
	return lines.Err()
}

// errCut is what a client reads when the endpoint is not there, or ends the connection. In which way it does depends on
// when it ends.
var errCut = errors.New("the node ended the connection: this turn is over, stop; what was under way may have been done")

type bridge struct {
	url, token string

	mu  sync.Mutex
	out io.Writer // guarded by mu
}

// pass sends a message and writes what the endpoint answers.
func (b *bridge) pass(ctx context.Context, message []byte) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, b.url, bytes.NewReader(message))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json, text/event-stream")
	r.Header.Set("Authorization", "Bearer "+b.token)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return errCut
	}
	defer answer.Body.Close()
	if answer.StatusCode >= http.StatusMultipleChoices {
		why, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		return fmt.Errorf("%s: %s", answer.Status, bytes.TrimSpace(why))
	}
	events := strings.HasPrefix(answer.Header.Get("Content-Type"), "text/event-stream")
	lines := bufio.NewScanner(answer.Body)
	lines.Buffer(nil, maxMessage)
	for lines.Scan() {
		line := lines.Bytes()
		if data, is := bytes.CutPrefix(line, []byte("data:")); is && events {
			b.write(bytes.TrimSpace(data))
		} else if !events && len(line) > 0 {
			b.write(line)
		}
	}
	if err := lines.Err(); err != nil && !errors.Is(err, bufio.ErrTooLong) {
		return errCut
	}
	return lines.Err()
}

func (b *bridge) write(line []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, _ = b.out.Write(append(bytes.Clone(line), '\n')) // a client that reads no more ends in, too
}

// fail answers a request that could not be passed on. A notification has no answer.
func (b *bridge) fail(message []byte, why error) {
	var request struct {
		ID     json.RawMessage `json:"id"`
		Method string          `json:"method"`
	}
	if json.Unmarshal(message, &request) != nil || request.ID == nil || request.Method == "" {
		return
	}
	if errors.Is(why, bufio.ErrTooLong) {
		why = fmt.Errorf("the answer has more than %d bytes", maxMessage)
	}
	line, _ := json.Marshal(map[string]any{"jsonrpc": "2.0", "id": request.ID, "error": map[string]any{"code": -32000, "message": why.Error()}})
	b.write(line)
}
