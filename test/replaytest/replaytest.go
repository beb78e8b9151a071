// Package replaytest asks a node every query of the schema, so that tests can compare its answers with a replay's.
package replaytest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/graph/generated"
)

// Asker posts a query to /graphql, and returns the body of the response.
type Asker = func(query string) ([]byte, error)

// Answered is a query with its answer.
type Answered struct {
	Query  string          `json:"query"`
	Answer json.RawMessage `json:"answer"`
}

// Schema returns the API's schema.
func Schema() *ast.Schema { return generated.NewExecutableSchema(generated.Config{}).Schema() }

// Record returns an export of a quiet fleet, and the fleet's answers, which were the same before and after it.
func Record(ask Asker, export func() ([]byte, error)) (history, answers []byte, err error) {
	queries, err := Queries(ask, false)
	for try := 0; err == nil; try++ {
		var before []Answered
		if before, err = Answers(ask, queries); err != nil {
			break
		}
		if history, err = export(); err != nil {
			break
		}
		lines := make([][]byte, len(before))
		for i, a := range before {
			lines[i], _ = json.Marshal(a) // its answer is JSON
		}
		answers = fmt.Appendf(nil, "[\n%s\n]\n", bytes.Join(lines, []byte(",\n")))
		if err = Compare(ask, answers); err == nil {
			return history, answers, nil
		} else if try < 3 {
			err = nil
		}
	}
	return nil, nil, fmt.Errorf("record the answers of a quiet fleet: %w", err)
}

// Answers asks each query.
func Answers(ask Asker, queries []string) ([]Answered, error) {
	all := make([]Answered, len(queries))
	for i, query := range queries {
		body, err := ask(query)
		if err != nil || !json.Valid(body) {
			return nil, errors.Join(err, fmt.Errorf("%.80s: got %.200s", query, body))
		}
		all[i] = Answered{query, body}
	}
	return all, nil
}

// Compare asks the queries that Record returned, and fails with each answer that is another one.
func Compare(ask Asker, answers []byte) error {
	var recorded []Answered
	errs := []error{json.Unmarshal(answers, &recorded)}
	for _, want := range recorded {
		var a, b any
		got, err := ask(want.Query)
		if err = errors.Join(err, json.Unmarshal(want.Answer, &a), json.Unmarshal(got, &b)); err == nil {
			err = difference("", a, b)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%.100s: %w", want.Query, err))
		}
	}
	return errors.Join(errs...)
}

// difference names the places where two JSON values differ.
func difference(path string, want, got any) error {
	var errs []error
	wantMap, _ := want.(map[string]any)
	gotMap, _ := got.(map[string]any)
	wantList, _ := want.([]any)
	gotList, _ := got.([]any)
	switch {
	case len(wantMap) > 0 && len(wantMap) == len(gotMap):
		for key := range wantMap {
			errs = append(errs, difference(path+"."+key, wantMap[key], gotMap[key]))
		}
	case len(wantList) > 0 && len(wantList) == len(gotList):
		for i := range wantList {
			if err := difference(fmt.Sprint(path, ".", i), wantList[i], gotList[i]); err != nil {
				return err
			}
		}
	case strings.HasSuffix(path, ".outcome") && (want == "RUNNING" && got == "UNKNOWN" || want == "running" && got == "unknown"):
		// Only its node knows that a call without a result still runs.
	case strings.Contains(path, ".explainTurn.turns.") && want == "running" && got == nil:
		// The same holds for a turn.
	case !reflect.DeepEqual(want, got):
		a, _ := json.Marshal(want) // both were JSON
		b, _ := json.Marshal(got)
		return fmt.Errorf("%s was %.300s, and is %.300s", path, a, b)
	}
	return errors.Join(errs...)
}

// Queries returns queries for every field of Query, with all fields below it, about what the node has. They leave out
// Refused, and unless unknownToo also Unknown.
func Queries(ask Asker, unknownToo bool) (queries []string, _ error) {
	have, err := survey(ask)
	if err != nil {
		return nil, err
	}
	w := walker{Schema(), unknownToo}
	for _, f := range w.schema.Query.Fields {
		if w.skips(w.schema.Query, f) {
			continue
		}
		variants, err := have.arguments(f)
		if err != nil {
			return nil, err
		}
		for _, args := range variants {
			some, err := w.queries(ask, f, args)
			if err != nil {
				return nil, err
			}
			queries = append(queries, some...)
		}
	}
	return append(queries, have[past]...), nil
}

type walker struct {
	schema     *ast.Schema
	unknownToo bool
}

func (w walker) skips(of *ast.Definition, f *ast.FieldDefinition) bool {
	name := of.Name + "." + f.Name
	unknown := Unknown[name] != "" || f.Type.Name() == "AsOf"
	return strings.HasPrefix(f.Name, "__") || Refused[name] != "" || unknown && !w.unknownToo
}

var tooMany = regexp.MustCompile(`"code":"TOO_COMPLEX"|"argument":"first"`)

// queries asks a field of Query within the API's limit of cost: for a shorter list, or else for one subfield at a time.
func (w walker) queries(ask Asker, f *ast.FieldDefinition, args string) (queries []string, _ error) {
	for _, size := range []int{50, 20, 10, 4, 1} {
		query := "{" + w.field(f, args, nil) + "}"
		if f.Arguments.ForName("first") != nil {
			query = "{" + w.field(f, fmt.Sprint(args, " first: ", size), nil) + "}"
		}
		if body, err := ask(query); err != nil || !tooMany.Match(body) {
			return []string{query}, err
		}
	}
	def := w.schema.Types[f.Type.Name()]
	for _, sub := range def.Fields {
		if !w.skips(def, sub) {
			queries = append(queries, "{"+head(f, args)+" {"+w.field(sub, "", []string{def.Name})+"}}")
		}
	}
	return queries, nil
}

func head(f *ast.FieldDefinition, args string) string {
	if args == "" {
		return f.Name
	}
	return f.Name + "(" + strings.TrimSpace(args) + ")"
}

// field selects f with everything below it, but no type that is above it already. It returns "" if that leaves nothing.
func (w walker) field(f *ast.FieldDefinition, args string, above []string) string {
	if f.Arguments.ForName("first") != nil && len(above) > 0 {
		args = "first: 3"
		if slices.Contains(above, "Node") { // its cost counts once for each node that a fleet may have
			args = "first: 2"
		}
	}
	def := w.schema.Types[f.Type.Name()]
	if def.IsLeafType() {
		return head(f, args)
	}
	if slices.Contains(above, def.Name) {
		return ""
	}
	var below []string
	for _, member := range w.schema.GetPossibleTypes(def) {
		for _, sub := range member.Fields {
			if w.skips(member, sub) {
				continue
			}
			selected := w.field(sub, "", append(slices.Clip(above), def.Name))
			if selected != "" && member != def {
				selected = fmt.Sprintf("... on %s {%[1]s_%s: %s}", member.Name, sub.Name, selected)
			}
			if selected != "" {
				below = append(below, selected)
			}
		}
	}
	if len(below) == 0 {
		return ""
	}
	return head(f, args) + " {" + strings.Join(below, " ") + "}"
}
