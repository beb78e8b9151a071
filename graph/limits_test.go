package graph_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/99designs/gqlgen/graphql/introspection"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// TestTooComplex: what would take too much is refused before any of it is done.
func TestTooComplex(t *testing.T) {
	deep := "{ seat(handle: \"ada\") { " + strings.Repeat("holder { seats { edges { node { ", 5) + "handle" + strings.Repeat(" } } } }", 5) + " } }"
	for name, query := range map[string]string{
		"500 times 500":     `{ seats(first: 500) { edges { node { tenures(first: 500) { edges { node { handle } } } } } } }`,
		"hidden in aliases": "{ " + repeated("a%d: seats(first: 500) { edges { node { handle title state owner } } } ", 40) + "}",
		"nodes' seats":      `{ fleet { nodes { seats(first: 500) { edges { node { tenures(first: 10) { totalCount } } } } } } }`,
		"replies":           "{ " + repeated(`c%d: completion(handle: "ada", eventId: "e") { reply } `, 101) + "}",
		"writes":            "mutation { " + repeated(`m%d: sendMessage(handle: "ada", type: "note", data: 1) { id } `, 21) + "}",
		"log reads":         "{ " + repeated("a%d: seats(first: 500) { edges { node { expiresAt } } } ", 17) + "}",
		"checks":            "{ " + repeated(`c%d: checkCall(handle: "ada", tool: "send", arguments: "{}") { verdict } `, 21) + "}",
		"withheld tools":    "{ " + repeated("a%d: seats(first: 500) { edges { node { withheldTools { tool } } } } ", 10) + "}",
		"changes":           "mutation { " + repeated(`m%d: approveChangedJob(id: "j", changes: "{}") { __typename } `, 21) + "}",
		"tokens":            "{ " + repeated("a%d: asOf { copy } ", 1000) + "}",
		"depth":             deep,
		// Each fragment stands for two of the next: 2 to the power of 60 fields.
		"fragments": "{ asOf { ...f0 } } " + repeated("fragment f%[1]d on AsOf { ...f%[2]d ...f%[2]d } ", 60) + "fragment f60 on AsOf { copy }",
	} {
		t.Run(name, func(t *testing.T) {
			w := acme(t)
			got := ask(t, w, query, nil)
			if got.code() != "TOO_COMPLEX" || got.Status != http.StatusBadRequest {
				t.Errorf("got %d %.300s", got.Status, got.Raw)
			}
			if w.views != 0 || len(w.sent) != 0 {
				t.Error("something was done all the same")
			}
		})
	}
}

// repeated writes the format n times, with the number and the next one.
func repeated(format string, n int) string {
	var b strings.Builder
	for i := range n {
		s := fmt.Sprintf(format, i, i+1)
		if at := strings.Index(s, "%!(EXTRA"); at >= 0 {
			s = s[:at]
		}
		b.WriteString(s)
	}
	return b.String()
}

// TestUsualQueriesAreNotTooComplex: the limits leave room for what people and
// the console ask.
func TestUsualQueriesAreNotTooComplex(t *testing.T) {
	for _, query := range []string{
		`{ seats(first: 500) { edges { cursor node { handle agentId title state owner epoch since expiresAt preferred holder { id state } } } pageInfo { hasNextPage endCursor } } }`,
		`{ fleet { seatCount heldCount unplaceable nodes { id state roles labels { key value } seats(first: 100) { edges { node { handle state owner epoch since } } } } } }`,
		`{ tenures(first: 500) { edges { node { handle epoch owner nodeId claimedAt claimedPosition endedAt endedPosition end reason } } } }`,
		`{ __schema { queryType { name } types { name description fields(includeDeprecated: true) { name description args { name type { name ofType { name ofType { name ofType { name } } } } } type { name ofType { name ofType { name ofType { name } } } } } enumValues { name } possibleTypes { name } } } }`,
		`{ seats(first: 50) { edges { node { handle tenures { edges { node { epoch owner end } } } } } } }`,
	} {
		if got := ask(t, newWorld(), query, nil); got.code() != "" {
			t.Errorf("%s: %s", query, got.Raw)
		}
	}
}

// TestTooManyNodes: a list without pages is bounded too.
func TestTooManyNodes(t *testing.T) {
	w := newWorld()
	for i := range 1001 {
		id := fmt.Sprintf("node-%d", i)
		w.add(t, events.StreamFleet, claim(events.NodeLease(id), 1, events.Incarnation(id+":00000000"), nil))
	}
	got := ask(t, w, "{ fleet { nodes { id } } }", nil)
	if got.code() != "TOO_COMPLEX" || !strings.Contains(got.Raw, "1001 nodes") {
		t.Errorf("got %s", got.Raw)
	}
	if got := ask(t, w, `{ node(id: "node-1000") { id } }`, nil); got.code() != "" {
		t.Errorf("got %s", got.Raw)
	}
}

// TestBodies: a body that is not a request is refused with a status that says why.
func TestBodies(t *testing.T) {
	h := graph.New(newWorld().deps(t))
	send := func(method, mediaType, body string) answer {
		r := asAnn(httptest.NewRequest(method, "/graphql", strings.NewReader(body)))
		r.Header.Set("Content-Type", mediaType)
		return post(h, r)
	}
	for name, tc := range map[string]struct {
		method, mediaType, body string
		status                  int
	}{
		"other method": {"PUT", "application/json", "", http.StatusMethodNotAllowed},
		"form":         {"POST", "application/x-www-form-urlencoded", `{"query":"{asOf{copy}}"}`, http.StatusUnsupportedMediaType},
		"no type":      {"POST", "", `{"query":"{asOf{copy}}"}`, http.StatusUnsupportedMediaType},
		"no JSON":      {"POST", "application/json", `{"query":`, http.StatusBadRequest},
		"in Latin-1":   {"POST", "application/json", "{\"query\":\"{asOf{copy}} # K\xf6ln\"}", http.StatusBadRequest},
		"a list":       {"POST", "application/json", `[{"query":"{asOf{copy}}"}]`, http.StatusBadRequest},
		"two objects":  {"POST", "application/json", `{"query":"{asOf{copy}}"}{}`, http.StatusBadRequest},
		"too large":    {"POST", "application/json", `{"query":"` + strings.Repeat(" ", 6<<20) + `"}`, http.StatusRequestEntityTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			if got := send(tc.method, tc.mediaType, tc.body); got.Status != tc.status || got.code() != "BAD_REQUEST" {
				t.Errorf("got %d %.200s", got.Status, got.Raw)
			}
		})
	}
	if got := send("POST", "application/json; charset=utf-8", `{"query":"{asOf{copy}}"}`); got.Status != http.StatusOK {
		t.Errorf("got %d %s", got.Status, got.Raw)
	}
}

// TestMediaType: callers who know GraphQL's own media type get it.
func TestMediaType(t *testing.T) {
	h := graph.New(newWorld().deps(t))
	for accept, want := range map[string]string{
		"": "application/json; charset=utf-8", "application/graphql-response+json, */*": "application/graphql-response+json; charset=utf-8",
	} {
		r := asAnn(httptest.NewRequest(http.MethodPost, "/graphql", bytes.NewReader([]byte(`{"query":"{asOf{copy}}"}`))))
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Accept", accept)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Header().Get("Content-Type"); got != want {
			t.Errorf("Accept %q: got %q", accept, got)
		}
	}
}

// TestNullForWhatIsNotNullable: a nullable variable with a default may carry a null past validation. gqlgen panics on
// one in a directive, and takes one in an argument for "" or zero.
func TestNullForWhatIsNotNullable(t *testing.T) {
	for name, query := range map[string]string{
		"@include":            `query($x: Boolean = true) { asOf { copy @include(if: $x) } }`,
		"@skip of a fragment": `query($x: Boolean = true) { asOf { ...f @skip(if: $x) } } fragment f on AsOf { copy }`,
		"inline fragment":     `query($x: Boolean = true) { asOf { ... @include(if: $x) { copy } } }`,
		"in a fragment":       `query($x: Boolean = true) { asOf { ...f } } fragment f on AsOf { copy @skip(if: $x) }`,
		"argument":            `query($x: ID = "ada") { seat(handle: $x) { handle } }`,
		"in an object":        `mutation($x: JSON = 1) { sendMessage(handle: "ada", type: "note", data: $x) { id } }`,
		"subscription":        `subscription($x: Boolean = true) { events { cursor @include(if: $x) } }`,
	} {
		t.Run(name, func(t *testing.T) {
			w := acme(t)
			got := ask(t, w, query, vars{"x": nil})
			if got.code() != "BAD_REQUEST" || got.Status != http.StatusBadRequest || !strings.Contains(got.Raw, "null") {
				t.Errorf("got %d %.300s", got.Status, got.Raw)
			}
			if w.logged.has("api_panicked") {
				t.Error("the caller's mistake was logged as a fault of the node")
			}
		})
	}
}

// TestDeferIsRefused: no answer comes in parts, so what is deferred would be null for good.
func TestDeferIsRefused(t *testing.T) {
	got := ask(t, acme(t), `{ seat(handle: "ada") { handle ... @defer { holder { id } } } }`, nil)
	if got.code() != "BAD_REQUEST" || !strings.Contains(got.Raw, "@defer") {
		t.Errorf("got %s", got.Raw)
	}
	if got := ask(t, acme(t), `{ __schema { directives { name } } }`, nil); strings.Contains(got.Raw, "defer") || !strings.Contains(got.Raw, "include") {
		t.Errorf("tools are told of %s", got.Raw)
	}
}

// TestSchemaQueries: the schema has thousands of fields, so only tools' own queries may ask for all of it, few at once.
func TestSchemaQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, leave := graph.NewBusy(newWorld().deps(t))
		whole := introspection.NewQuery(introspection.QueryOptions{OneOf: true})
		if got := post(h, request(whole, nil)); got.code() != "UNAVAILABLE" {
			t.Errorf("while as many costly queries run as may, it was answered %.300s", got.Raw)
		}
		leave()
		if got := post(h, request(whole, nil)); got.code() != "" {
			t.Errorf("a tool's query: %.300s", got.Raw)
		}
	})
	for name, query := range map[string]string{
		"__schema":  `{ __schema { types { fields { type { ofType { fields { ` + repeated("a%d: description ", 501) + `} } } } } } }`,
		"__type":    `{ __type(name: "Seat") { fields { type { fields { ` + repeated("a%d: description ", 501) + `} } } } }`,
		"fragments": `{ ...q } fragment q on Query { __schema { types { ` + repeated("a%d: fields { ...f } ", 50) + `} } } fragment f on __Field { ` + repeated("a%d: name ", 10) + `}`,
	} {
		if got := ask(t, newWorld(), query, nil); got.code() != "TOO_COMPLEX" {
			t.Errorf("%s: got %.300s", name, got.Raw)
		}
	}
}
