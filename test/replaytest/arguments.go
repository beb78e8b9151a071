package replaytest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/vektah/gqlparser/v2/ast"
)

// inventory has arguments that name what a fleet has, by the field that takes them, or else by their names.
type inventory map[string][]string

// past is the key of whole queries about earlier positions, for which few fields are known.
const past = "past"

// list returns the nodes of a connection; none if the fleet refuses it.
func list(ask Asker, field, selection string) (nodes []map[string]any, _ error) {
	body, err := ask("{list: " + field + " {edges {node {" + selection + "}}}}")
	if err != nil {
		return nil, err
	}
	var got struct {
		Data struct {
			List struct {
				Edges []struct{ Node map[string]any }
			}
		}
	}
	err = json.Unmarshal(body, &got)
	for _, e := range got.Data.List.Edges {
		nodes = append(nodes, e.Node)
	}
	return nodes, err
}

func survey(ask Asker) (have inventory, failed error) {
	have = inventory{}
	add := func(key, format string, args ...any) {
		if text := fmt.Sprintf(format, args...); !slices.Contains(have[key], text) {
			have[key] = append(have[key], text)
		}
	}
	each := func(field, selection string, fn func(n map[string]any)) {
		nodes, err := list(ask, field, selection)
		for _, n := range nodes {
			fn(n)
		}
		if err != nil {
			failed = err
		}
	}
	each("seats(filter: {state: HELD})", "handle", func(n map[string]any) {
		seat := fmt.Sprintf("handle: %q", n["handle"])
		add("handle", "%s", seat)
		add("recall", `%s query: "order"`, seat)
		add("pausedTurn", `%s position: "1"`, seat)
		each("memory("+seat+" first: 2)", "id", func(n map[string]any) { add("memoryRow", "%s id: %q", seat, n["id"]) })
		each("parkedMail("+seat+" decided: true)", "id position", func(n map[string]any) {
			add("parkedContent", "%s position: %q", seat, n["position"])
			if n["id"] != nil {
				add("handle eventId", "%s eventId: %q", seat, n["id"])
			}
		})
	})
	each("mailboxes", "handle pending", func(n map[string]any) {
		if pending, _ := n["pending"].(float64); pending == 0 { // mail that waits changes the list, and no export has it
			add("findConversations", "handle: %q", n["handle"])
		}
	})
	each("tenures(first: 5)", "handle nodeId claimedPosition", func(n map[string]any) {
		add("node", "id: %q", n["nodeId"])
		add("holderAt", "handle: %q at: {position: %q}", n["handle"], n["claimedPosition"])
		add(past, "{fleet(at: {position: %q}) {heldCount nodes {id seats {edges {node {handle state epoch}}}}}}", n["claimedPosition"])
	})
	each("turns(first: 100)", "root completion {handle eventIds}", func(n map[string]any) {
		c, _ := n["completion"].(map[string]any)
		if ids, _ := c["eventIds"].([]any); len(ids) > 0 {
			add("explainTurn", "handle: %q eventId: %q", c["handle"], ids[0])
			if n["root"] == true {
				add("handle eventId", "handle: %q eventId: %q", c["handle"], ids[0])
			}
		}
	})
	have["explainTurn"] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(have["explainTurn"], have["handle eventId"]))))
	have["conversationsWithFailedCalls"] = have["findConversations"]
	have["holding"] = have["holderAt"]
	have["conversation"] = have["handle eventId"]
	have["failedCalls"] = have["handle eventId"]
	each("jobs", "id kind state", func(n map[string]any) {
		if add("job", "id: %q", n["id"]); n["state"] != "RUNNING" { // only its sandbox has the log so far
			add("jobLog", "id: %q", n["id"])
			add("jobSteps", "id: %q", n["id"])
		}
	})
	each("erasures", "id", func(n map[string]any) { add("erasure", "id: %q", n["id"]) })
	each("tasks", "id title", func(n map[string]any) {
		add("task", "id: %q", n["id"])
		add("search", "query: %q", n["title"])
	})
	each("paths", "kind path version", func(n map[string]any) {
		if add(fmt.Sprint(n["kind"]), "path: %q", n["path"]); n["kind"] == "page" {
			add("page", "path: %q version: 1", n["path"])
			add("search", "query: %q", n["path"])
		}
	})
	return have, failed
}

// byField are the fields for which survey finds arguments, if the fleet has what they ask for.
const byField = "recall pausedTurn memoryRow parkedContent node holderAt holding explainTurn findConversations conversationsWithFailedCalls conversation failedCalls erasure job jobLog jobSteps task search page file"

// arguments returns the arguments with which to ask a field of Query, once each.
func (have inventory) arguments(f *ast.FieldDefinition) ([]string, error) {
	var required []string
	for _, a := range f.Arguments {
		if a.Type.NonNull && a.DefaultValue == nil {
			required = append(required, a.Name)
		}
	}
	switch names := strings.Join(required, " "); {
	case slices.Contains(strings.Fields(byField), f.Name):
		return have[f.Name], nil
	case names == "":
		return []string{""}, nil
	case names == "handle", names == "handle eventId":
		return have[names], nil
	}
	return nil, fmt.Errorf("say in test/replaytest which arguments Query.%s takes, or why a replay refuses it", f.Name)
}
