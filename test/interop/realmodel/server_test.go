package realmodel_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
)

const lookup = `
tools:
  shop__get_order:
    description: Returns an order by its number.
    args: {type: object, properties: {order: {type: string}}, required: [order]}
    reads: true
results: {tool: shop__get_order, result: {order: B-22, state: "shipped, arrives on Thursday"}}
cases:
  - name: lookup
    say: Where is order B-22?
    expect: {calls: {tool: shop__get_order, args: {order: B-22}}, reply_has: {pattern: '\S'}}
`

// lookupSeat returns a seat with one tool that asks the model in this protocol, and a case for it. more has further keys
// of its runner.model.
func lookupSeat(t *testing.T, m model, api string, more object) (rehearsal.Seat, cases.Case) {
	url, options := m.url+"/v1", object{"temperature": 0, "max_tokens": *maxTokens}
	switch api {
	case "anthropic":
		url = m.url
	case "openai-responses":
		options = object{"temperature": 0, "max_output_tokens": *maxTokens}
	}
	asks := object{"provider": "real", "name": m.name, "options": options}
	maps.Copy(asks, more)
	doc, _ := json.Marshal(object{
		"company": object{"name": "Shop"}, "providers": object{"real": object{"api": api, "url": url}},
		"servers": object{"shop": object{"url": "https://shop.example/mcp"}},
		"roles":   []object{{"handle": "support", "runner": object{"timeout": "1h", "model": asks}, "seat_tools": []string{}, "servers": []string{"shop"}}},
	})
	file := parseCases(t, []byte(lookup))
	return fit(t, file, doc), file.Cases[0]
}

// TestProtocols has a real server stream a call and then an answer in each protocol.
func TestProtocols(t *testing.T) {
	needModels(t)
	m := languageModel(t)
	for _, api := range []string{"openai-chat", "openai-responses", "anthropic"} {
		t.Run(api, func(t *testing.T) {
			seat, c := lookupSeat(t, m, api, object{"prompt": "Look the order up, and say in one sentence where it is."})
			played := c.Play(t.Context(), seat)
			if len(played.Failures) > 0 {
				t.Error(played.Failures)
			}
			t.Logf("%+v", played.Turns[0].After)
		})
	}
}

// TestCache has one conversation with and without a history, and shows how many tokens of each turn's request the server
// had in its cache, and how long the turn took. Not every server reports the former.
func TestCache(t *testing.T) {
	needModels(t)
	const turns = 8
	m := languageModel(t)
	options := object{"temperature": 0, "response_format": object{ // a small model does not stop by itself
		"type": "json_schema", "json_schema": object{"name": "word", "schema": object{"type": "string", "enum": []string{"noted"}}},
	}}
	for _, history := range []int{32_000, 0} {
		t.Run(fmt.Sprint("history=", history), func(t *testing.T) {
			seat, _ := lookupSeat(t, m, "openai-chat", object{"prompt": "Answer in one word.", "history": history, "options": options})
			conversation := seat.Converse(rehearsal.Customer{})
			for i := range turns {
				began, text := time.Now(), fmt.Sprintf("Order %d. %s", i, strings.Repeat("The parcel has not come, and I need it soon. ", 12))
				r := conversation.Say(t.Context(), rehearsal.Message{Text: text})
				if r.State != rehearsal.Done {
					t.Fatal(r.Why)
				}
				t.Logf("turn %d: %d tokens, %d of them cached, in %v", i+1, r.After.Usage.Input, r.After.Usage.Cached, time.Since(began))
			}
		})
	}
}
