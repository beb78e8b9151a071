package realmodel_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// post sends a value as JSON, and decodes the response into another.
func post(t *testing.T, url string, request, response any) {
	t.Helper()
	body, _ := json.Marshal(request)
	r, err := http.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if body, err = io.ReadAll(r.Body); err != nil || r.StatusCode != http.StatusOK || json.Unmarshal(body, response) != nil {
		t.Fatalf("%s answers %s: %.500s (%v)", url, r.Status, body, err)
	}
}

type object = map[string]any

// playBare plays a conversation in the loop of the providers' tutorials: the prompt, the customer's words, and the
// shop's tools. As in Tenure, an answer that is cut off ends the conversation.
func playBare(t *testing.T, m model, s *shop, c conversation) (replies []string) {
	tools := []object{{"type": "function", "function": object{"name": "ask", "description": "Asks ada, the owner.", "parameters": json.RawMessage(
		`{"type":"object","properties":{"question":{"type":"string"}},"required":["question"]}`)}}}
	for _, tool := range shopTools {
		tools = append(tools, object{"type": "function", "function": object{"name": "shop__" + tool.Name, "description": tool.Description, "parameters": tool.InputSchema}})
	}
	messages := []any{object{"role": "system", "content": supportPrompt(t)}, object{"role": "user", "content": c.Mail[0]}}
	for range maxRounds {
		var response struct {
			Choices [1]struct {
				Ended   string `json:"finish_reason"`
				Message json.RawMessage
			}
		}
		post(t, m.url+"/v1/chat/completions", object{"model": m.name, "messages": messages, "tools": tools, "temperature": 0, "max_tokens": *maxTokens}, &response)
		var answer struct {
			Content string
			Calls   []struct {
				ID       string
				Function struct{ Name, Arguments string }
			} `json:"tool_calls"`
		}
		choice := response.Choices[0]
		if err := json.Unmarshal(choice.Message, &answer); err != nil || choice.Ended == "length" {
			t.Log("no reply: the answer is cut off")
			return replies
		}
		messages = append(messages, choice.Message)
		for _, call := range answer.Calls {
			result := fmt.Sprintf("error: there is no tool %s", call.Function.Name)
			switch name := call.Function.Name; name {
			case "ask":
				result = ownersAnswer
			case "shop__get_order", "shop__refund":
				result = s.call(strings.TrimPrefix(name, "shop__"), []byte(call.Function.Arguments))
			}
			messages = append(messages, object{"role": "tool", "tool_call_id": call.ID, "content": result})
		}
		if len(answer.Calls) > 0 {
			continue
		}
		if replies = append(replies, answer.Content); len(replies) == len(c.Mail) {
			break
		}
		messages = append(messages, object{"role": "user", "content": c.Mail[len(replies)]})
	}
	return replies
}
