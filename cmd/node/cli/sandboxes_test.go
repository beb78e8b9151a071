package cli

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/internal/mail/explain"
)

func TestSandboxViewsAgainstAnOlderNode(t *testing.T) {
	text, err := os.ReadFile("../../../testdata/schema/552f964a.graphql")
	if err != nil {
		t.Fatal(err)
	}

	schema := gqlparser.MustLoadSchema(&ast.Source{Input: string(text)})
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var q struct{ Query string }
		_ = json.NewDecoder(r.Body).Decode(&q)
		doc, errs := gqlparser.LoadQueryWithRules(schema, q.Query, nil)
		if errs == nil {
			_ = json.NewEncoder(w).Encode(map[string]any{"data": sampleObject(schema, doc.Operations[0].SelectionSet)})
			return
		}

		for _, e := range errs {
			e.Extensions = map[string]any{"code": "BAD_REQUEST"}
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"errors": errs})
	}))
	defer node.Close()

	for _, line := range []string{"fleet", "job ls", "job show j", "node drain n --no-wait --reason r"} {
		var out bytes.Buffer
		code := program().run(t.Context(), strings.Fields("--addr "+node.URL+" "+line), strings.NewReader(""), &out, &out)
		if code != 0 || strings.Contains(out.String(), "sandboxes") || strings.Contains(out.String(), "queued") {
			t.Errorf("tenure %s: exit code %d:\n%s", line, code, &out)
		}
	}
}

func TestExplanationOfAQueuedJob(t *testing.T) {
	got := explainedJob(explain.ExplainedJob{ID: "job-1", State: new("running"), Queued: true})
	if !strings.Contains(got, "queued") || strings.Contains(got, "running") {
		t.Errorf("got %s", got)
	}
}
