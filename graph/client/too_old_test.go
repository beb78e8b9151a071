package client_test

import (
	"encoding/json"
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

// validatingNode validates requests as a node of this feature level does, and answers valid ones with their query.
func validatingNode(t *testing.T) *client.Client {
	schema := gqlparser.MustLoadSchema(&ast.Source{Input: `
		type Query { seat(id: ID, filter: Filter, state: State): Seat } type Mutation { pause(id: ID): Seat }
		type Seat { id: ID, next: Seat } input Filter { id: ID } enum State { HELD }`})
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct {
			Query     string
			Variables map[string]any
		}
		json.NewDecoder(r.Body).Decode(&asked)
		w.Header().Set(level.Header, strconv.Itoa(level.Max))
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

func TestANodeThatLacksANameIsTooOld(t *testing.T) {
	cl := validatingNode(t)
	variables := map[string]any{"set": "NEW", "filter": map[string]any{"new": 1}}
	for query, want := range map[string]bool{
		`{ new { id } }`:                                          true,
		`{ seat { id new } }`:                                     true,
		`{ seat { id ... on New { x } } }`:                        true,
		`{ seat(state: NEW) { id } }`:                             true,
		`{ seat(filter: {new: 1}) { id } }`:                       true,
		`query($set: State) { seat(state: $set) { id } }`:         true,
		`query($filter: Filter) { seat(filter: $filter) { id } }`: true,
		`mutation($absent: ID) { pause(new: $absent) { id } }`:    true,

		`{ seat }`:                  false,
		`{ seat(id: true) { id } }`: false,
	} {
		_, err := client.Ask[any](t.Context(), cl, query, variables)
		if err == nil {
			t.Fatalf("%s: the node ran it", query)
		}
		if got := strings.Contains(strings.ToLower(err.Error()), `too old for this command (its api has no "new")`); got != want {
			t.Errorf("%s: got %v", query, err)
		}
	}
}
