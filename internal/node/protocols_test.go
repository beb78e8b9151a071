package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/node"
)

// strictProviders are found by their hosts' names.
type strictProviders map[string]*modeltest.Server

func (p strictProviders) RoundTrip(r *http.Request) (*http.Response, error) {
	return p[strings.TrimSuffix(r.URL.Host, ".example")].RoundTrip(r)
}

// sendsTwice is a model that thinks, and sends one mail in each of two rounds.
func sendsTwice(r modeltest.Request) modeltest.Answer {
	sent := 0
	for _, m := range r.Messages {
		sent += len(m.Calls)
	}
	a := modeltest.Answer{Thinking: fmt.Sprint(r.Model, " thinks after ", sent), Text: "Both are sent."}
	if sent < 2 {
		a.Text, a.Calls = "", []modeltest.Call{{Name: "send", Args: fmt.Sprintf(`{"to":"sink","data":%d}`, sent)}}
	}
	return a
}

// withStrictProviders sends mail to a seat whose model is first's, with second's as its fallback. first fails with fault
// once it has answered. Afterwards the work must be done once, without a request that a provider refuses.
func withStrictProviders(t *testing.T, from, to llm.API, fault modeltest.Fault, moreKeys string, test func(*frontDesk, strictProviders)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := strictProviders{"second": modeltest.New(to, sendsTwice), "first": modeltest.New(from, func(r modeltest.Request) modeltest.Answer {
			a := sendsTwice(r)
			if len(r.Messages) > 1 {
				a.Fault = fault
			}
			return a
		})}
		// The node has no chat, so no reflection adds requests.
		doc := fmt.Sprintf(`company: {name: Acme}
providers:
  first: {api: %s, url: "http://first.example/v1"}
  second: {api: %s, url: "http://second.example/v1"}
roles:
  - {handle: sink, runner: {echo: {}}}
  - {handle: support, learning: {by: chat}, runner: {model: {prompt: Help., provider: first, name: big, fallback: [{provider: second, name: small}]}}%s}
`, from, to, moreKeys)
		d := &frontDesk{Fleet: newFleet(t), t: t}
		d.node = boot(t, d.Fleet, "a", []byte(doc), func(g *node.Given) {
			g.Runner = nil
			g.WithProviders(nil, p)
		})
		d.Until(func() bool { return d.node.held() == 2 })
		mailTo(t, d.Fleet, "support", "e1")
		d.Advance(5 * time.Second)
		test(d, p)
		replies, refusals := turnReplies(d.Fleet), slices.Concat(p["first"].Refusals(), p["second"].Refusals())
		if strings.Count(replies, "echo") != 2 || strings.Count(replies, `{"text":"Both are sent."}`) != 1 || len(refusals) > 0 {
			t.Errorf("replies: %s; refusals: %q", replies, refusals)
		}
	})
}

// wantThinking checks the number of a provider's requests, and the reasoning in the last.
func wantThinking(t *testing.T, s *modeltest.Server, requests int, want ...string) {
	t.Helper()
	all := s.Requests()
	if len(all) != requests {
		t.Fatalf("%d requests, want %d", len(all), requests)
	}
	if got := all[requests-1].Thinking; !slices.Equal(got, want) {
		t.Errorf("the last request has the reasoning %q, want %q", got, want)
	}
}

var modelAPIs = []llm.API{llm.ChatCompletions, llm.Responses, llm.Anthropic}

func TestContractResumeAfterApproval(t *testing.T) {
	t.Parallel()
	approveBoth := func(d *frontDesk) {
		for range 2 {
			d.decide("approveJob(id: %q)")
			d.Advance(5 * time.Second)
		}
	}
	for i, api := range modelAPIs {
		other := modelAPIs[(i+1)%len(modelAPIs)]
		t.Run(string(api), func(t *testing.T) {
			withStrictProviders(t, api, other, "", ", approve: [send]", func(d *frontDesk, p strictProviders) {
				approveBoth(d)
				wantThinking(d.t, p["first"], 3, "big thinks after 0", "big thinks after 1")
			})
		})
		t.Run(string(api+" then "+other), func(t *testing.T) {
			withStrictProviders(t, api, other, modeltest.Down, ", approve: [send]", func(d *frontDesk, p strictProviders) {
				approveBoth(d)
				wantThinking(d.t, p["second"], 2, "small thinks after 1")
			})
		})
	}
}

func TestContractChangeOfProviderInMidTurn(t *testing.T) {
	t.Parallel()
	faults := []modeltest.Fault{modeltest.Down, modeltest.RateLimit, modeltest.NoCredit, modeltest.Broken, modeltest.Stalled}
	for i, from := range modelAPIs {
		for j, to := range modelAPIs {
			fault := faults[(i*len(modelAPIs)+j)%len(faults)]
			t.Run(fmt.Sprint(from, " ", fault, " ", to), func(t *testing.T) {
				withStrictProviders(t, from, to, fault, "", func(d *frontDesk, p strictProviders) {
					if fault == modeltest.Stalled {
						d.Advance(5 * time.Minute)
					}
					wantThinking(d.t, p["first"], 2, "big thinks after 0")
					wantThinking(d.t, p["second"], 2, "small thinks after 1")
				})
			})
		}
	}
}
