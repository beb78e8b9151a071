package realmodel_test

import (
	"fmt"
	"strings"
	"testing"
)

// TestCache has one conversation with and without a history, and shows how many tokens of each turn's first request the
// server had in its cache, and how long that request took. Not every server reports the former.
func TestCache(t *testing.T) {
	needModels(t)
	const turns = 8
	m := languageModel(t)
	options := object{"temperature": 0, "response_format": object{ // a small model does not stop by itself
		"type": "json_schema", "json_schema": object{"name": "word", "schema": object{"type": "string", "enum": []string{"noted"}}},
	}}
	for _, history := range []int{32_000, 0} {
		t.Run(fmt.Sprint("history=", history), func(t *testing.T) {
			n := startNode(t, m, "openai-chat", newShop(t), object{"prompt": "Answer in one word.", "history": history, "options": options}, nil)
			for i := range turns {
				id, text := fmt.Sprint("m", i), fmt.Sprintf("Order %d. %s", i, strings.Repeat("The parcel has not come, and I need it soon. ", 12))
				n.send(id, text)
				n.logFirstRequest(id)
			}
		})
	}
}

func (n *node) logFirstRequest(id string) {
	var shown struct {
		Attempts []struct {
			Steps []struct {
				Kind, Took string
				Usage      struct{ InputTokens, CachedTokens int }
			}
		}
	}
	n.run(&shown, "turn", "show", "support", id)
	for _, a := range shown.Attempts {
		for _, s := range a.Steps {
			if s.Kind == "answer" {
				n.t.Logf("%s: %d tokens, %d of them cached, in %s", id, s.Usage.InputTokens, s.Usage.CachedTokens, s.Took)
				return
			}
		}
	}
	n.t.Errorf("%s has no recorded answer", id)
}
