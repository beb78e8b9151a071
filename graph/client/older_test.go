package client_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/gqlerror"
	"github.com/vektah/gqlparser/v2/validator"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/client"
)

// validatingNode validates requests as a node does, and answers valid ones with their query.
func validatingNode(t *testing.T, supports string) *client.Client {
	schema := gqlparser.MustLoadSchema(&ast.Source{Input: `
		type Query { seat(id: ID, filter: Filter, state: State): Seat } type Mutation { pause(id: ID): Seat }
		type Seat { id: ID, next: Seat } input Filter { id: ID } enum State { HELD }`})
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct {
			Query     string
			Variables map[string]any
		}
		json.NewDecoder(r.Body).Decode(&asked)
		w.Header().Set(level.Header, supports)
		doc, errs := gqlparser.LoadQueryWithRules(schema, asked.Query, nil)
		if len(errs) == 0 {
			_, err := validator.VariableValues(schema, doc.Operations[0], asked.Variables)
			if err == nil {
				json.NewEncoder(w).Encode(map[string]any{"data": asked})
				return
			}
			errs = append(errs, gqlerror.WrapIfUnwrapped(err))
		}
		for _, e := range errs {
			e.Extensions = map[string]any{"code": "BAD_REQUEST"}
		}
		w.WriteHeader(http.StatusBadRequest)
		json.NewEncoder(w).Encode(map[string]any{"errors": errs})
	}))
	t.Cleanup(node.Close)
	cl, err := client.New(node.URL, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

func TestOlderNode(t *testing.T) {
	older, current := validatingNode(t, ""), validatingNode(t, strconv.Itoa(level.Max))
	variables := map[string]any{"set": "NEW", "unset": (*string)(nil), "filter": map[string]any{"new": 1}}
	for query, want := range map[string]string{ // what the node runs; "" if it is too old
		`{ seat { id new } }`:                                                 `query { seat { id } }`,
		"{ seat {\n a: new { x y }\n id next { new } } }":                     `query { seat { id } }`,
		`{ seat { id ... on New { x } ... on Seat { new } } }`:                `query { seat { id } }`,
		`{ seat { ...f } } fragment f on Seat { id new }`:                     `query { seat { ... f } } fragment f on Seat { id }`,
		`query($set: New) { seat { id new(x: $set) } }`:                       `query { seat { id } }`,
		`query($set: ID, $unset: New) { seat(id: $set, new: $unset) { id } }`: `query ($set: ID) { seat(id: $set) { id } }`,
		`mutation($absent: ID) { pause(new: $absent) { id new } }`:            `mutation { pause { id } }`,

		`{ new { id } }`:                                           "",
		`{ new seat { id } }`:                                      "",
		`{ seat { new } }`:                                         "",
		`{ seat(state: NEW) { id new } }`:                          "",
		`{ seat(filter: {new: 1}) { id } }`:                        "",
		`query($set: State) { seat(state: $set) { id } }`:          "",
		`query($filter: Filter) { seat(filter: $filter) { id } }`:  "",
		`mutation { pause(new: true) { id } }`:                     "",
		`mutation($set: ID) { pause(new: $set) { id } }`:           "",
		`mutation($absent: ID = 1) { pause(new: $absent) { id } }`: "",
		`mutation { ... on Mutation { new pause { id } } }`:        "",
	} {
		ran, err := client.Ask[struct{ Query string }](t.Context(), older, query, variables)
		tooOld := errors.As(err, new(*client.TooOldError)) && strings.Contains(strings.ToLower(err.Error()), `has no "new"`)
		if got := strings.Join(strings.Fields(ran.Query), " "); got != want || tooOld != (want == "") {
			t.Errorf("%s\nran %q (%v), want %q", query, got, err, want)
		}
		if _, err := client.Ask[any](t.Context(), current, query, variables); err == nil || errors.As(err, new(*client.TooOldError)) {
			t.Errorf("%s\nagainst a current node: got %v, want the node's own error", query, err)
		}
	}
}
