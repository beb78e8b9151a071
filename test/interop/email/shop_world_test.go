package email_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	shopToken = "the-token-of-the-shop"
	// paid is what each order has cost, in euros. Two refunds stay within the total of examples/shop, and three do not.
	paid = 200
)

// world is what surrounds the shop's fleet, except for e-mail: the model, the shop's API, Slack and a load balancer.
type world struct {
	t     *testing.T
	url   string
	model *modeltest.Server
	// seen has a line for each thing that happened here. The shop adds "lookup ORDER" and "refund ORDER", and the
	// model "holding ORDER", "photo ORDER" and "rehearsing ORDER".
	seen *fleettest.Log
	// The model holds its answers about the orders in early at a gate: the early one if the value is true, else the late one.
	early               map[string]bool
	earlyGate, lateGate context.Context
	openEarly, openLate func()

	backends atomic.Pointer[[]string] // the hooks listeners that are up
}

func newWorld(t *testing.T, early map[string]bool) *world {
	w := &world{t: t, seen: fleettest.NewLog(), early: early}
	w.earlyGate, w.openEarly = context.WithCancel(t.Context())
	w.lateGate, w.openLate = context.WithCancel(t.Context())
	w.model = modeltest.New(llm.ChatCompletions, w.answer)
	mux := http.NewServeMux()
	mux.Handle("/v1/", w.model)
	mux.Handle("/slack/", new(slacktest.Workspace))
	mux.Handle("/api/", w.shop())
	mux.Handle("/", w.balancer())
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	w.url = server.URL
	return w
}

func (w *world) balancer() http.Handler {
	var turn atomic.Uint32
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			up := *w.backends.Load()
			r.SetURL(&url.URL{Scheme: "http", Host: up[int(turn.Add(1))%len(up)]})
			r.Out.Host = r.In.Host
		},
		Transport:    &http.Transport{DisableKeepAlives: true},
		ErrorLog:     log.New(io.Discard, "", 0), // streams break when a node is killed
		ErrorHandler: func(out http.ResponseWriter, _ *http.Request, _ error) { out.WriteHeader(http.StatusBadGateway) },
	}
}

// parcelOf is what only the shop knows of an order.
func parcelOf(order string) string { return "parcel-" + strings.ToLower(order) }

func (w *world) shop() http.Handler {
	handler := http.NewServeMux()
	handler.HandleFunc("GET /api/orders/{order}", func(out http.ResponseWriter, r *http.Request) {
		w.seen.Add("lookup " + r.PathValue("order"))
		fmt.Fprintf(out, `{"parcel":%q,"email":%q,"eur":%d}`, parcelOf(r.PathValue("order")), r.FormValue("email"), paid)
	})
	handler.HandleFunc("POST /api/orders/{order}/refunds", func(out http.ResponseWriter, r *http.Request) {
		w.seen.Add("refund " + r.PathValue("order"))
		fmt.Fprint(out, `{"refund":"made"}`)
	})
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+shopToken {
			w.t.Errorf("the shop was called without its token")
		}
		handler.ServeHTTP(out, r)
	})
}

// ordersWith returns the order of each line of seen that tells of event.
func (w *world) ordersWith(event string) (orders []string) {
	lines, _ := w.seen.From(0)
	for _, line := range lines {
		if order, ok := strings.CutPrefix(line, event+" "); ok {
			orders = append(orders, order)
		}
	}
	return orders
}
