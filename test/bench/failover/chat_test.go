package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// order is the text of a message: the number of its chat, and its own from 1 on.
const order = "order-%d-%d"

// A chat is one visitor, with an address of their own.
type chat struct {
	fleet
	number int
	token  string
	sent   int // messages that a node has accepted
}

func (c *chat) String() string { return fmt.Sprintf("chat %d with %s", c.number, c.seat()) }
func (c *chat) seat() string   { return seatName(c.number % servers) }

// request is the URL and the header of a request to any node.
func (c *chat) request(path string) (string, http.Header) {
	header := http.Header{"X-Forwarded-For": {fmt.Sprint("192.0.2.", c.number+1)}, "Authorization": {"Bearer " + c.token}}
	return c.machines[rand.N(servers)].ip + hooksPort + "/chat/" + c.seat() + path, header
}

// post repeats a request until a node accepts it.
func (c *chat) post(ctx context.Context, path, id, body string, answer any) error {
	return poll.For(ctx, recovery, probeEvery, func() error {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		url, header := c.request(path)
		header.Set("Idempotency-Key", id)
		return call(ctx, http.MethodPost, url, body, header, answer)
	})
}

// write sends messages until quiet ends. It does not wait for replies, so an outage leaves several in a row.
func (c *chat) write(ctx, quiet context.Context) error {
	var visitor struct{ Token string }
	if err := c.post(ctx, "/visitor", "", "", &visitor); err != nil {
		return err
	}
	c.token = visitor.Token
	for retry.Sleep(quiet, rand.N(25*time.Second)) {
		text := fmt.Sprintf(order, c.number, c.sent+1)
		if err := c.post(ctx, "/messages", text, `{"text":"`+text+`"}`, nil); err != nil {
			return err
		}
		c.sent++
	}
	return nil
}

// check returns an error unless the replies in the transcript name each message once and in order, and nothing else.
func (c *chat) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, giveUp)
	defer cancel()
	url, header := c.request("/events")
	events, err := open(ctx, http.MethodPost, url, "", header)
	if err != nil {
		return err
	}
	defer events.Close()
	var got, want []string
	for i := range c.sent {
		want = append(want, fmt.Sprintf(order, c.number, i+1))
	}
	lines := bufio.NewScanner(events)
	for lines.Scan() {
		var message struct{ From, Text string }
		data, _ := strings.CutPrefix(lines.Text(), "data:")
		switch {
		case lines.Text() == "event: ready" && slices.Equal(got, want):
			return nil
		case lines.Text() == "event: ready":
			return fmt.Errorf("%d messages got the replies %q", c.sent, got)
		case json.Unmarshal([]byte(data), &message) != nil:
		case message.From == "agent":
			got = append(got, strings.Fields(message.Text)...)
		case message.From == "notice": // such as an apology
			got = append(got, message.Text)
		}
	}
	return errors.Join(errors.New("the transcript broke off"), lines.Err())
}

// payEach is a model that makes one call for each message of its turn, and then replies with their texts. After an
// earlier attempt it repeats the calls that have a result, which only the node keeps from being made twice. It makes no other
// calls then, because no person is there to approve them.
func payEach(r modeltest.Request) (answer modeltest.Answer) {
	<-time.After(rand.N(500 * time.Millisecond))
	var orders []string
	var before []tool.Past
	called := false
	for _, m := range r.Messages {
		var turn struct {
			Events []struct{ Data struct{ Text string } }
			Before []tool.Past
		}
		if m.Role == llm.User && json.NewDecoder(strings.NewReader(m.Content)).Decode(&turn) == nil && len(turn.Events) > 0 {
			orders, called = nil, false // those before were of earlier turns
			before = turn.Before
			for _, e := range turn.Events {
				orders = append(orders, e.Data.Text)
			}
		}
		called = called || m.Role == llm.Tool
	}

	for _, o := range orders {
		args := `{"order":"` + o + `"}`
		if len(before) == 0 || slices.ContainsFunc(before, func(p tool.Past) bool { return string(p.Args) == args && p.Value != nil }) {
			answer.Calls = append(answer.Calls, modeltest.Call{Name: "bank__pay", Args: args})
		}
	}
	if called || len(answer.Calls) == 0 || !slices.Contains(r.Tools, "bank__pay") {
		return modeltest.Answer{Text: strings.Join(orders, " ")}
	}

	return answer
}

// A bank is an MCP server that notes each call as it arrives, and answers late, so that faults meet calls under way.
type bank struct {
	*mcptest.Server
	mu    sync.Mutex
	calls map[int][]int // the numbers of the messages, by chat
}

func newBank(t *testing.T) *bank {
	b := &bank{calls: map[int][]int{}}
	b.Server = mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		var chat, message int
		if _, err := fmt.Sscanf(string(r.Params.Arguments), `{"order":"`+order+`"}`, &chat, &message); err != nil {
			t.Errorf("a call with %s: %v", r.Params.Arguments, err)
		}
		b.mu.Lock()
		b.calls[chat] = append(b.calls[chat], message)
		b.mu.Unlock()
		retry.Sleep(r.HTTP.Context(), rand.N(time.Second))
		r.Reply(mcptest.Text("paid"))
	}})
	return b
}

func (b *bank) paid(chat int) []int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.calls[chat])
}

// rising reports whether each number is above the one before.
func rising(numbers []int) bool {
	return slices.IsSorted(numbers) && len(slices.Compact(slices.Clone(numbers))) == len(numbers)
}
