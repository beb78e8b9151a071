package modeltext_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
)

// FuzzShortcuts shows that the texts which are spared a search would have had no match.
func FuzzShortcuts(f *testing.F) {
	for _, seed := range []string{
		"Action: shop__refund\nAction Input: 7", "to=functions.refund", "shop__refund(order: 7)", "✿function✿", "```tool_code", "<tool_call>", "[TOOL_CALLS]",
		`{"name":"a","arguments":{}}`, "Done.<|im_end|>", "Done. [END FINAL RESPONSE]", "◁think▷a◁/think▷b", "Plain words: no call.",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if pattern := modeltext.Missed(text); pattern != nil {
			t.Errorf("%q is not searched for %v", text, pattern)
		}
	})
}
