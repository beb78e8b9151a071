package chaos_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// booking is the outside call that one message asks for.
type booking struct {
	Conversation string `json:"conversation"`
	Number       int    `json:"number"` // from 1
}

// bookingTakes is how long the witness keeps a caller waiting after it has booked, so that nodes die during calls.
const bookingTakes = 40 * ms

// witness is an MCP server outside the fleet. It books whatever it is asked to, also twice.
type witness struct {
	mu      sync.Mutex       // guards all below
	booked  map[string][]int // by conversation, in the order of arrival
	lookups int              // by agents that were told that a call may have been made
	calling int
	peak    int           // of calling
	two     chan struct{} // closed once peak is above 1
}

// reset forgets what was seen.
func (v *witness) reset() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.booked, v.lookups, v.peak, v.two = map[string][]int{}, 0, 0, make(chan struct{})
}

func (v *witness) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct {
		ID     json.RawMessage
		Method string
		Params struct {
			Name      string
			Arguments booking
		}
	}
	if r.Method != http.MethodPost || json.NewDecoder(r.Body).Decode(&request) != nil {
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	answer := `"error":{"code":-32601,"message":"no such method"}`
	switch {
	case request.ID == nil:
		w.WriteHeader(http.StatusAccepted)
		return
	case request.Method == "initialize":
		answer = `"result":{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"witness","version":"1"}}`
	case request.Method == "ping":
		answer = `"result":{}`
	case request.Method == "tools/list":
		answer = `"result":{"tools":[{"name":"book","inputSchema":{"type":"object"}},
			{"name":"lookup","inputSchema":{"type":"object"},"annotations":{"readOnlyHint":true}}]}`
	case request.Method == "tools/call":
		booked := request.Params.Name == "book" && v.book(r, request.Params.Arguments) || request.Params.Name == "lookup" && v.lookup(request.Params.Arguments)
		answer = fmt.Sprintf(`"result":{"content":[{"type":"text","text":"booked: %t"}]}`, booked)
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,%s}`, request.ID, answer)
}

// book keeps the first caller waiting for a second, so that turns overlap if they can, on any machine.
func (v *witness) book(r *http.Request, b booking) bool {
	v.mu.Lock()
	v.booked[b.Conversation] = append(v.booked[b.Conversation], b.Number)
	if v.calling++; v.calling > v.peak {
		if v.peak < 2 && v.calling >= 2 {
			close(v.two)
		}
		v.peak = v.calling
	}
	two := v.two
	v.mu.Unlock()
	select {
	case <-two:
	case <-time.After(ttl):
	case <-r.Context().Done():
	}
	pause(r.Context(), bookingTakes)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.calling--
	return true
}

func (v *witness) lookup(b booking) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.lookups++
	return slices.Contains(v.booked[b.Conversation], b.Number)
}

func (v *witness) count() (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, numbers := range v.booked {
		n += len(numbers)
	}
	return n
}

// judgeBookings requires that each of the conversations booked 1 to messages, in order and once.
func judgeBookings(booked map[string][]int, conversations, messages int) (violations []string) {
	if len(booked) != conversations {
		violations = append(violations, fmt.Sprintf("%d conversations have booked, want %d", len(booked), conversations))
	}
	for _, c := range slices.Sorted(maps.Keys(booked)) {
		got := booked[c]
		switch once := slices.Compact(slices.Sorted(slices.Values(got))); {
		case len(once) < len(got):
			violations = append(violations, fmt.Sprintf("%s has a call twice: %v", c, got))
		case !slices.IsSorted(got):
			violations = append(violations, fmt.Sprintf("%s is out of order: %v", c, got))
		case len(got) != messages:
			violations = append(violations, fmt.Sprintf("%s lacks a call: %v", c, got))
		}
	}
	return violations
}

func TestJudgeBookings(t *testing.T) {
	for want, booked := range map[string]map[string][]int{
		"":                {"c": {1, 2, 3}},
		"twice":           {"c": {1, 2, 2, 3}},
		"out of order":    {"c": {1, 3, 2}},
		"lacks":           {"c": {1, 3}},
		"0 conversations": {},
	} {
		if got := strings.Join(judgeBookings(booked, 1, 3), "; "); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%v: got %q, want %q", booked, got, want)
		}
	}
}
