package node_test

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/test/replaytest"
)

// notReplayed lists the routes whose reads a replay refuses, each with its reason.
var notReplayed = map[string]string{
	"/":                                    "no such path",
	"/transcript":                          "an export does not have what agents wrote",
	"/files/":                              "an export does not have the bytes of files",
	"/seats/{handle}/attachments/{digest}": "an export does not have the bytes of attachments",
	"/metrics":                             "they describe a running node",
}

// replaySubscriptions has each field of Subscription, with what its first event says in a replay.
var replaySubscriptions = map[string][2]string{
	"events":   {`events(after: %q) {node {type}}`, `"type"`},
	"previews": {`previews(handle: "support", eventId: "order-2%.0s") {completion {reply}}`, "re: slow"},

	"completions": {`completions(after: "dHVybjox%.0s") {completion {outcome}}`, `"outcome"`}, // after the first position
}

// A replay answers every field of the schema and every route that reads, but for those that are listed with a reason.
func TestReplayRefusesOnlyTheListedReads(t *testing.T) {
	afterABusyDay(t, func(t *testing.T, history, _ []byte) {
		l, stop := replayed(t, history)
		defer stop()
		checkReplayedQueries(t, askerAt(l))
		for _, f := range replaytest.Schema().Subscription.Fields {
			s, known := replaySubscriptions[f.Name]
			query := fmt.Sprintf("subscription {"+s[0]+"}", "ZXZlbnQ6MQ") // after the first event
			if got := firstAnswer(t, l, "POST /graphql\n"+fmt.Sprintf(`{"query":%q}`, query), "text/event-stream"); !known || !strings.Contains(got, s[1]) || strings.Contains(got, "errors") {
				t.Errorf("Subscription.%s, which replaySubscriptions must have: got %s", f.Name, got)
			}
		}
		for route, probes := range routeProbes { // TestRightsMatrix proves that these are all
			for _, probe := range probes {
				if !strings.HasPrefix(probe, "GET ") && !strings.HasPrefix(probe, "POST /mcp") || strings.Contains(probe, "send_message") {
					continue
				}
				got := firstAnswer(t, l, strings.NewReplacer("{handle}", "support", "{eventId}", "order-2").Replace(probe), "application/json, text/event-stream")
				if refused := !strings.HasPrefix(got, "200 ") || strings.Contains(got, `"isError":true`); refused != (notReplayed[route] != "") {
					t.Errorf("%s: got %.300s; notReplayed says %q", probe, got, notReplayed[route])
				}
			}
		}
	})
}

func checkReplayedQueries(t *testing.T, ask replaytest.Asker) {
	schema := replaytest.Schema()
	for _, name := range slices.Concat(slices.Collect(maps.Keys(replaytest.Refused)), slices.Collect(maps.Keys(replaytest.Unknown))) {
		if object, field, _ := strings.Cut(name, "."); schema.Types[object] == nil || schema.Types[object].Fields.ForName(field) == nil {
			t.Errorf("%s is listed, and is not in the schema", name)
		}
	}
	queries, err := replaytest.Queries(ask, true)
	answers, failed := replaytest.Answers(ask, queries)
	if err = cmp.Or(err, failed); err != nil {
		t.Fatal(err)
	}
	for _, a := range answers {
		if at := bytes.Index(a.Answer, []byte(`"errors"`)); at >= 0 {
			t.Errorf("%.60s is refused; answer it, or list it in replaytest.Refused: %.300s", a.Query, a.Answer[at:])
		}
	}
	for _, f := range schema.Query.Fields {
		asks := func(query string) bool {
			return strings.HasPrefix(query, "{"+f.Name+" ") || strings.HasPrefix(query, "{"+f.Name+"(")
		}
		if replaytest.Refused["Query."+f.Name] == "" {
			if !strings.HasPrefix(f.Name, "__") && !slices.ContainsFunc(queries, asks) {
				t.Errorf("Query.%s was not asked: give afterABusyDay something for it", f.Name)
			}
			continue
		}
		args := ""
		if f.Arguments.ForName("handle") != nil {
			args = `(handle: "support")`
		}
		if f.Arguments.ForName("tool") != nil {
			args = `(handle: "support", tool: "send")`
		}
		if f.Arguments.ForName("eventId") != nil {
			args = `(handle: "support", eventId: "m")`
		}
		if f.Arguments.ForName("id") != nil {
			args = `(id: "kim@c.example")`
		}
		if got, _ := ask("{" + f.Name + args + " {__typename}}"); !bytes.Contains(got, []byte(`"UNAVAILABLE"`)) {
			t.Errorf("Query.%s is listed as refused: got %s", f.Name, got)
		}
	}
}

// firstAnswer returns the status of a response and its body up to the first line with JSON, since a stream may not end.
func firstAnswer(t *testing.T, l *memoryListener, request, accept string) string {
	line, body, _ := strings.Cut(request, "\n")
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}, "Accept": {accept}}
	transport := &http.Transport{DialContext: l.dial}
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	got := fmt.Sprint(resp.StatusCode, " ")
	if strings.HasSuffix(path, "?follow=true") { // it says nothing until there is an event
		return got
	}
	for lines := bufio.NewReader(resp.Body); err == nil && !strings.Contains(got, "{"); got += line {
		line, err = lines.ReadString('\n')
	}
	return got
}
