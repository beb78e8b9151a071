package mcptest

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
)

// fault is what a Bank does with a call.
type fault struct {
	name     string
	outcomes []string // that a client may report once the bank has seen the call
	answer   func(*Bank, *Request)
}

var made, unknown, refused = []string{"MADE"}, []string{"UNKNOWN"}, []string{"REFUSED"}

func status(code int) func(*Bank, *Request) {
	return func(_ *Bank, r *Request) { r.W.WriteHeader(code) }
}

func restart(code int) func(*Bank, *Request) {
	return func(b *Bank, r *Request) {
		r.Stream(": working\n\n")
		b.Restart(code)
		r.Stream("data: " + r.Response(Text("paid")) + "\n\n")
	}
}

func disconnect(*Bank, *Request) { panic(http.ErrAbortHandler) }

var faults = []fault{
	{"none", made, func(_ *Bank, r *Request) { r.Reply(Text("paid")) }},
	{"tool error", []string{"FAILED"}, func(_ *Bank, r *Request) { r.Reply(`{"content":[],"isError":true}`) }},
	{"restart, 404", made, restart(http.StatusNotFound)},
	{"restart, 400", made, restart(http.StatusBadRequest)},
	{"connection lost", unknown, disconnect},
	{"stream cut", unknown, func(b *Bank, r *Request) { r.Stream(`data: {"jsonrpc"`); disconnect(b, r) }},
	{"stream resumable", []string{"MADE", "UNKNOWN"}, func(_ *Bank, r *Request) { r.Stream("retry: 1\nid: " + string(r.ID) + "\n\n") }},
	{"303, then 404", unknown, func(_ *Bank, r *Request) { http.Redirect(r.W, r.HTTP, "/receipt", http.StatusSeeOther) }},
	{"401", refused, status(http.StatusUnauthorized)},
	{"403", refused, status(http.StatusForbidden)},
	{"429", refused, status(http.StatusTooManyRequests)},
	{"408", unknown, status(http.StatusRequestTimeout)},
	{"500", unknown, status(http.StatusInternalServerError)},
	{"503", unknown, status(http.StatusServiceUnavailable)},
	{"504", unknown, status(http.StatusGatewayTimeout)},
}

// Bank is a server with many tools, each to be called once. A seed decides which fault each call meets.
type Bank struct {
	*Server
	Tools  []string
	faults map[string]fault

	mu   sync.Mutex
	seen map[string]int
}

// NewBank starts a bank with n tools.
func NewBank(tb testing.TB, seed uint64, n int) *Bank {
	b := &Bank{faults: map[string]fault{}, seen: map[string]int{}}
	random := rand.New(rand.NewPCG(seed, 0))
	for i := range n {
		b.Tools = append(b.Tools, fmt.Sprint("pay", i))
		b.faults[b.Tools[i]] = faults[random.IntN(len(faults))]
	}
	b.Server = New(tb, Handlers{
		"tools/list": func(r *Request) { r.Reply(Tools(b.Tools...)) },
		"tools/call": func(r *Request) {
			b.mu.Lock()
			b.seen[r.Params.Name]++
			b.mu.Unlock()
			b.faults[r.Params.Name].answer(b, r)
		},
		http.MethodGet: func(r *Request) {
			if r.ID = []byte(r.HTTP.Header.Get("Last-Event-ID")); len(r.ID) == 0 {
				http.NotFound(r.W, r.HTTP)
				return
			}
			r.Stream("data: " + r.Response(Text("paid")) + "\n\n")
		},
	})
	return b
}

// Check compares the outcomes that a client reports, by tool, with what the bank saw.
func (b *Bank) Check(tb testing.TB, outcomes map[string]string) {
	tb.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range b.Tools {
		f := b.faults[name]
		if b.seen[name] == 0 { // it met one restart after another
			f.outcomes = slices.Concat(refused, unknown)
		}
		if b.seen[name] > 1 || !slices.Contains(f.outcomes, outcomes[name]) {
			tb.Errorf("%s (%s): seen %d times and reported as %q, want at most once and one of %q", name, f.name, b.seen[name], outcomes[name], f.outcomes)
		}
	}
	if len(b.seen) < len(b.Tools)/2 {
		tb.Errorf("only %d of %d calls arrived", len(b.seen), len(b.Tools))
	}
}
