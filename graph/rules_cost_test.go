package graph_test

import "testing"

// Each of these fields sends a request to a seat's holder.
func TestQuestionsToHoldersAreLimited(t *testing.T) {
	for name, query := range map[string]string{
		"checks":         "{ " + repeated(`c%d: checkCall(handle: "ada", tool: "send", arguments: "{}") { verdict } `, 21) + "}",
		"withheld tools": "{ " + repeated("a%d: seats(first: 500) { edges { node { withheldTools { tool } } } } ", 10) + "}",
		"changes":        "mutation { " + repeated(`m%d: approveChangedJob(id: "j", changes: "{}") { __typename } `, 21) + "}",
	} {
		if got := ask(t, acme(t), query, nil); got.code() != "TOO_COMPLEX" {
			t.Errorf("%s: got %.300s", name, got.Raw)
		}
	}
}
