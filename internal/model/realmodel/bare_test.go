package realmodel_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/rehearsal/cases"
)

// post sends a value as JSON, and decodes the response into another.
func post(t *testing.T, url string, header http.Header, request, response any) {
	t.Helper()
	body, _ := json.Marshal(request)
	req, _ := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
	maps.Copy(req.Header, header)
	req.Header.Set("Content-Type", "application/json")
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if body, err = io.ReadAll(r.Body); err != nil || r.StatusCode/100 != 2 || response != nil && json.Unmarshal(body, response) != nil {
		t.Fatalf("%s answers %s: %.500s (%v)", url, r.Status, body, err)
	}
}

type object = map[string]any

// offeredTools returns the tools that Tenure offers the shop's support, so that the bare loop can offer the same.
func offeredTools(t *testing.T) json.RawMessage {
	var request struct{ Tools json.RawMessage }
	t.Run("tools", func(t *testing.T) { // so that its node ends
		p := startTap(t, scripted(t, nil, "Hello."))
		if playTenure(t, "", p, newShop(t), conversation{Case: cases.Case{Turns: []cases.Turn{{Say: "Hello."}}}}); len(p.seen()) > 0 {
			json.Unmarshal(p.seen()[0].Request, &request)
		}
	})
	if request.Tools == nil {
		t.Fatal("Tenure has offered no tools")
	}
	return request.Tools
}

// playBare plays a conversation in the loop of the providers' tutorials: the prompt, the customer's words, and the
// tools. As in Tenure, an answer that is cut off ends the conversation.
func playBare(t *testing.T, tools json.RawMessage, p *tap, s *shop, c conversation) (replies []string) {
	messages := []object{{"role": "system", "content": exampleSupport(t).Runner.Model.Prompt}}
	for _, turn := range c.Turns {
		p.nextMail()
		messages = append(messages, object{"role": "user", "content": turn.Say})
		for round := 0; ; round++ {
			if round == *maxRounds {
				return replies
			}
			var body json.RawMessage
			post(t, p.url+"/v1/chat/completions", nil, object{"model": p.name, "messages": messages, "tools": tools, "temperature": 0, "max_tokens": *maxTokens}, &body)
			a := readAnswer(body)
			if a.Ended == "length" {
				return replies
			}
			if len(a.Calls) == 0 {
				messages, replies = append(messages, object{"role": "assistant", "content": a.Text}), append(replies, a.Text)
				break
			}
			messages = append(messages, object{"role": "assistant", "content": a.Text, "tool_calls": a.Calls})
			for _, call := range a.Calls {
				messages = append(messages, object{"role": "tool", "tool_call_id": call.ID, "content": bareResult(s, c, call)})
			}
		}
	}
	return replies
}

// bareResult makes a call. The owner decides at once, and nothing is remembered.
func bareResult(s *shop, c conversation, call call) string {
	name, args := call.Function.Name, []byte(call.Function.Arguments)
	switch name {
	case "ask":
		return ownersAnswer
	case "remember":
		return "Remembered."
	case "recall":
		return "Nothing was found."
	case "shop__refund":
		// As in Tenure, a rule that cannot be evaluated counts as matching.
		var refund struct{ EUR *float64 }
		if err := json.Unmarshal(args, &refund); c.Refused && (err != nil || refund.EUR == nil || *refund.EUR > refundLimit) {
			return "Not done: " + rulesReason
		}
		if c.Denied != "" {
			return "Not done: the owner has denied this call. " + c.Denied
		}
		fallthrough
	case "shop__get_order":
		return s.call(strings.TrimPrefix(name, "shop__"), args)
	}
	return fmt.Sprintf("error: there is no tool %s", name)
}
