package interop_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/model/modeltest"
	"github.com/seat-tenure/tenure/openai"
	"github.com/seat-tenure/tenure/process/fleettest"
)

const shopToken = "the-token-of-the-shop"

// world is what surrounds the shop's fleet, except for e-mail: the model, the shop's API, Slack and a load balancer.
type world struct {
	t     *testing.T
	url   string
	model *modeltest.Server
	// seen has a line for each thing that happened here: "holding ORDER", "photo ORDER" and "refund ORDER".
	seen *fleettest.Log
	// The model holds each answer at a gate: the early one for the orders in early, else the late one.
	early               map[string]bool
	earlyGate, lateGate context.Context
	openEarly, openLate func()

	backends atomic.Pointer[[]string] // the hooks listeners that are up
}

func newWorld(t *testing.T, early map[string]bool) *world {
	w := &world{t: t, seen: fleettest.NewLog(), early: early}
	w.earlyGate, w.openEarly = context.WithCancel(t.Context())
	w.lateGate, w.openLate = context.WithCancel(t.Context())
	w.model = modeltest.New(openai.ChatCompletions, w.answer)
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
		fmt.Fprintf(out, `{"parcel":%q,"email":%q,"eur":90}`, parcelOf(r.PathValue("order")), r.FormValue("email"))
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

var (
	orderIn   = regexp.MustCompile(`\bA-\d\d\b`)
	addressIn = regexp.MustCompile(`([a-z0-9]+)@customers\.example`)
	parcelIn  = regexp.MustCompile(`parcel-a-\d\d`)
	outcomeIn = regexp.MustCompile(`"refund":"(\w+)"`)
)

// answer keeps no state, so it can say only what the request brings along.
func (w *world) answer(r modeltest.Request) modeltest.Answer {
	if !strings.HasPrefix(r.System, "You answer the customers") {
		return modeltest.Answer{Text: "Nothing new."} // a reflection, or the report at 8:00
	}
	text := map[string]string{} // by role
	for _, m := range r.Messages {
		text[m.Role] += m.Content + "\n"
	}
	all := r.System + text["user"] + text["assistant"] + text["tool"]
	orders, address := slices.Compact(orderIn.FindAllString(all, -1)), addressIn.FindStringSubmatch(text["user"])
	if len(orders) != 1 || address == nil || len(slices.Compact(addressIn.FindAllString(all, -1))) != 1 {
		w.t.Errorf("a request is not about exactly one customer:\n%s", all)
		return modeltest.Answer{Text: "I am confused."}
	}
	order, name, parcel := orders[0], address[1], parcelIn.FindString(text["tool"])
	if slices.ContainsFunc(r.Messages, showsPhoto) {
		w.seen.Add("photo " + order)
	}
	args := fmt.Sprintf(`{"order":%q,"email":%q}`, order, address[0])
	if parcel == "" {
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__get_order", Args: args}}}
	}

	w.seen.Add("holding " + order)
	if w.early[order] {
		<-w.earlyGate.Done()
	} else {
		<-w.lateGate.Done()
	}
	if outcome := outcomeIn.FindStringSubmatch(text["tool"]); outcome != nil {
		return modeltest.Answer{Text: refunded(name, order, outcome[1])}
	}
	if strings.Contains(text["user"], broken) {
		args := fmt.Sprintf(`{"order":%q,"eur":90}`, order)
		return modeltest.Answer{Text: "The photo of " + name + " shows a tear.", Calls: []modeltest.Call{{Name: "shop__refund", Args: args}}}
	}
	var reply []string
	for _, qa := range [][2]string{{whereIs, shipped(name, parcel)}, {wrapIt, wrapped(order)}} {
		if strings.Contains(text["user"], qa[0]) && !strings.Contains(text["assistant"], qa[1]) {
			reply = append(reply, qa[1])
		}
	}
	return modeltest.Answer{Text: strings.Join(reply, " ")}
}

func showsPhoto(m openai.ChatMessage) bool {
	return slices.Contains(m.Images, openai.Image{MediaType: "image/png", Data: photo()})
}
