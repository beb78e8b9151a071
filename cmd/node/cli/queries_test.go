package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/validator"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// otherQueries are the command lines that send GraphQL, besides those of replayedReads.
var otherQueries = []string{
	"call check s send --user u", "call ls s --since 1h", "turn ls --since 5m --until 1m", "job ls --since 5m --until 1m",
	"job approve j --set a=1", "sender block s", "sender unblock s", "sender show s",
	"conversation take s c --for p", "conversation return s c", "conversation reply s c --text t --keep-agent",
	"conversation flag s m --note n", "conversation unflag s m", "conversation ls --flagged", "rehearse s --company c.yaml --flagged",
	"company apply c.yaml --reason r", "company diff c.yaml", "erase --sender s --reason r", "erase --conversation c --dry-run",
	"estate evict n --reason r", "estate readmit n --reason r", "file get p", "file rm p --reason r", "fleet seen disk/a", "fleet upgrade", "node remove n --reason r",
	"inbox drop s 1 --reason r", "inbox drop s --waiting --all --reason r", "inbox ls s", "inbox parked s 1", "inbox peek s", "inbox replay s --all --reason r",
	"integration run k", "job answer j yes", "job approve j", "job cancel j", "job deny j", "job ls --kind conversation", "job retry j", "mailbox retire s --now --reason r",
	"memory draft k --like s", "memory forget s r --reason r", "memory ls", "memory pin s k --reason r", "memory restore s k --reason r",
	"memory skills s", "memory teach s --skill k --like t --reason r",
	"node cordon n --reason r", "node drain n --no-wait --reason r", "node drain n --dry-run", "node uncordon n --reason r",
	"page put p", "page sync . --to p --delete", "page rm p --reason r", "provider check nobody", "retention reanchor --from n --reason r", "retention reanchor --from-log --reason r",
	"saga ls --seat s", "schedule run s k", "seat fence s --reason r", "seat move s --to n --reason r", "seat pause s --reason r",
	"seat release s --reason r", "seat resume s", "seat stop s --drop-mail", "seat stop s --conversation c", "seat stop --all", "work cancel s m --reason r", "seat who s --at 1",
	"send s --id m --wait", "send s --from p --reply-to callback:c --wait --follow", "server lead n", "server ls", "server remove n --reason r", "server resize 3 --dry-run",
	"task add t --text t --owner s --label l --priority 1", "task claim t --as s --label l", "task rm t --reason r", "task update t --state done --title t --note n",
}

// noQueries are the commands that send no GraphQL of their own.
var noQueries = []string{
	"archive keygen", "audit", "backup create", "backup restore", "backup verify", "company import-openapi", "company schema", "company validate", "config check", "config print", "dev",
	"event export", "event tail", "file put", "init", "mcp", "open", "ready", "replay", "run", "schedule next", "seat logs", "sender export", "slack manifest", "version",
}

// queryLines returns a command line for each query of the program.
func queryLines(t *testing.T) []string {
	lines := slices.Clone(otherQueries)
	for _, name := range slices.Sorted(maps.Keys(replayedReads)) {
		if !slices.Contains(noQueries, name) {
			lines = append(lines, name+" "+strings.ToLower(replayedReads[name]))
		}
	}
	for _, name := range slices.Concat(noReads, slices.Collect(maps.Keys(refusedReads))) {
		listed := slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, name) })
		if !listed && !slices.Contains(noQueries, name) {
			t.Errorf("add tenure %s to otherQueries or noQueries", name)
		}
	}
	return lines
}

// Every query is valid by the schema, each field that it selects has a place in the type that it is
// decoded into, and an answer with all of those fields can be read and written again.
func TestQueriesFitTheSchemaAndTheirTypes(t *testing.T) {
	text, err := os.ReadFile("../../../schema.graphql")
	if err != nil {
		t.Fatal(err)
	}
	schema := gqlparser.MustLoadSchema(&ast.Source{Input: string(text)})
	node := httptest.NewServer(sampleNode(t, schema))
	defer node.Close()
	t.Setenv("TENURE_ADDR", node.URL)
	t.Chdir(t.TempDir())
	if err := os.WriteFile("c.yaml", []byte("company: {name: c}\nroles: [{handle: s, runner: {echo: {}}}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	defer func(was func(string, reflect.Type)) { inspect = was }(inspect)
	for _, line := range queryLines(t) {
		inspect = func(query string, into reflect.Type) {
			doc, errs := gqlparser.LoadQueryWithRules(schema, query, nil)
			if errs != nil {
				return // the node reports it
			}
			for _, path := range unplaced(doc.Operations[0].SelectionSet, into) {
				t.Errorf("tenure %s: %s has no place in %s", line, path, into)
			}
		}
		var said bytes.Buffer
		code := program().run(t.Context(), strings.Fields(line+" -o json"), strings.NewReader(""), io.Discard, &said)
		if want, fails := sampleFailures[line]; fails != (code != exitcode.Fine) || !strings.Contains(said.String(), want) {
			t.Errorf("tenure %s: exit code %d: %s", line, code, &said)
		}
	}
}

// sampleFailures are what commands say that have read a sample answer, and are not content with it.
var sampleFailures = map[string]string{
	"company apply c.yaml --reason r":       "c.yaml:1:1",
	"company diff c.yaml":                   "c.yaml:1:1",
	"file get p":                            "has no /files/p",
	"integration run k":                     "k is not ready",
	"rehearse s --company c.yaml --flagged": "c.yaml:1:1",
	"provider check nobody":                 "the company in force:1:1",
}

// unplaced lists the selected fields for which a type has no place.
func unplaced(set ast.SelectionSet, into reflect.Type) (paths []string) {
	if into == reflect.TypeFor[json.RawMessage]() || into == reflect.TypeFor[struct{}]() {
		return nil // it is kept whole, or only its presence counts
	}
	if into.Kind() == reflect.Pointer || into.Kind() == reflect.Slice {
		return unplaced(set, into.Elem())
	}
	for _, s := range set {
		f := s.(*ast.Field)
		var place reflect.StructField
		switch into.Kind() {
		case reflect.Map:
			place.Type = into.Elem()
		case reflect.Struct:
			place = fieldFor(into, f.Alias)
		default:
		}
		if place.Type == nil || place.Type == reflect.TypeFor[unselected]() {
			paths = append(paths, f.Alias)
			continue
		}
		for _, below := range unplaced(f.SelectionSet, place.Type) {
			paths = append(paths, f.Alias+"."+below)
		}
	}
	return paths
}

// fieldFor finds the place of an API field in a struct, by its JSON tag or its name. It returns zero if there is none.
func fieldFor(into reflect.Type, name string) reflect.StructField {
	for _, f := range reflect.VisibleFields(into) {
		tag, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		named := tag == name || strings.EqualFold(f.Name, name)
		if f.IsExported() && !f.Anonymous && named {
			return f
		}
	}

	return reflect.StructField{}
}

// sampleNode checks each query and its variables against the schema, and answers with a value in every field.
func sampleNode(t *testing.T, schema *ast.Schema) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/completions/") { // the mail is the sender's own
			return
		}
		if r.URL.Path != "/graphql" {
			http.NotFound(w, r)
			return
		}
		var q struct {
			Query     string
			Variables map[string]any
		}
		body := json.NewDecoder(r.Body)
		body.UseNumber()
		if err := body.Decode(&q); err != nil {
			t.Error(err)
		}
		doc, errs := gqlparser.LoadQueryWithRules(schema, q.Query, nil)
		if errs != nil {
			t.Errorf("%s: %v", q.Query, errs)
			return
		}
		if _, err := validator.VariableValues(schema, doc.Operations[0], q.Variables); err != nil {
			t.Errorf("%s: %v", q.Query, err)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": sampleObject(schema, doc.Operations[0].SelectionSet)})
	}
}

func sampleObject(schema *ast.Schema, set ast.SelectionSet) map[string]any {
	object := map[string]any{}
	for _, s := range set {
		switch s := s.(type) {
		case *ast.Field:
			object[s.Alias] = sampleValue(schema, s, s.Definition.Type)
		case *ast.InlineFragment:
			maps.Copy(object, sampleObject(schema, s.SelectionSet))
		}
	}
	return object
}

var sampleScalars = map[string]any{
	"Int": 1, "Count": 1, "Float": 0.5, "Boolean": false, "Time": "2030-01-02T03:04:05Z", "Duration": "PT1M30S", "JSON": map[string]any{},
}

// sampleFields end the loops of commands that wait, or that follow a job to the next.
var sampleFields = map[string]any{"__typename": "Accepted", "Erasure.done": true, "Job.next": nil, "Job.reply": map[string]int{"asked": 1}, "Completion.outcome": "done"}

func sampleValue(schema *ast.Schema, f *ast.Field, of *ast.Type) any {
	for _, name := range []string{f.Name, f.ObjectDefinition.Name + "." + f.Name} {
		if v, special := sampleFields[name]; special {
			return v
		}
	}
	switch def := schema.Types[of.Name()]; {
	case of.Elem != nil:
		return []any{sampleValue(schema, f, of.Elem)}
	case def.IsCompositeType():
		return sampleObject(schema, f.SelectionSet)
	case def.Kind == ast.Enum:
		return def.EnumValues[0].Name
	}
	return cmp.Or[any](sampleScalars[of.Name()], "1")
}
