package client_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// TestActs: every act is asked for as the schema has it, and so that a node of the released
// schema takes it.
func TestActs(t *testing.T) {
	now, released := schema(t, "../../schema.graphql"), schema(t, "../../testdata/schema/released.graphql")
	var document string
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct{ Query string }
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
			t.Error(err)
		}
		document = asked.Query
		_, _ = io.WriteString(w, `{"data":{"done":{"__typename":"Refused","code":"NOT_HELD","message":"no"}}}`)
	}))
	defer node.Close()
	cl, err := client.New(node.URL, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	fits := func(what string) {
		for _, s := range []*ast.Schema{now, released} {
			if _, err := gqlparser.LoadQueryWithRules(s, document, nil); err != nil {
				t.Errorf("%s: %v\n%s", what, err, document)
			}
		}
	}

	seat := func(more ...string) []string { return append(more, "handle", "reason") }
	for act, names := range map[string][]string{
		"drainNode": {"id", "deadline", "reason"}, "cordonNode": {"id", "reason"}, "uncordonNode": {"id", "reason"},
		"moveSeat": seat("to"), "releaseSeat": seat(), "fenceSeat": seat(), "pauseSeat": seat("stopTurn"), "resumeSeat": seat(),
		"retireMailbox": seat("now"), "replayParked": seat("positions"), "dropParked": seat("positions"), "dropWaiting": seat("positions"),
		"stopConversation": seat("conversation"),
	} {
		arguments := map[string]any{}
		for _, name := range names {
			arguments[name] = "x"
		}
		if _, err := cl.Operate(t.Context(), act, arguments); !errcode.Is(err, errcode.NotHeld) {
			t.Errorf("%s: %v", act, err)
		}
		fits(act)
		if _, err := cl.Would(t.Context(), act, arguments); !errcode.Is(err, errcode.NotHeld) || !strings.HasPrefix(err.Error(), "would be refused: no") {
			t.Errorf("a dry run of %s: %v", act, err)
		}
		fits("a dry run of " + act)
	}
}

func schema(t *testing.T, path string) *ast.Schema {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := gqlparser.LoadSchema(&ast.Source{Input: string(text)})
	if err != nil {
		t.Fatal(err)
	}
	return s
}
