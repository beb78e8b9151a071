package sdkcheck_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	anthropicoption "github.com/anthropics/anthropic-sdk-go/option"
	"github.com/google/go-cmp/cmp"
	openaisdk "github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/openai/openai-go/v3/responses"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

const key = "s3cret"

// An answer is what a client has read from a stream.
type answer struct {
	Text  string
	Calls []modeltest.Call
	Usage llm.TokenUsage
}

// An sdk decodes a request into its own types, sends those to base, and reads the stream.
type sdk func(t *testing.T, base string, request []byte) answer

// sent is what matters of a request.
type sent struct {
	Path, Authorization, Key, Version string
	Body                              map[string]any
}

// resultAsText matches a tool's result that is a string. Anthropic's SDK reads that, and writes it as a block.
var resultAsText = regexp.MustCompile(`"content":("[^"]*")(,"tool_use_id")`)

// TestSDKsAgree: an SDK's types hold all of our request, it sends that to the same path with the same key, and it reads
// the same answer. The conversation has reasoning, parallel calls, an image, and an answer that no model wrote.
// The model's name is one that gets cache marks in OpenAI's protocols.
func TestSDKsAgree(t *testing.T) {
	for api, c := range map[llm.API]struct {
		base string
		sdk  sdk
	}{llm.ChatCompletions: {"/v1", completion}, llm.Responses: {"/v1", response}, llm.Anthropic: {"", message}} {
		t.Run(string(api), func(t *testing.T) {
			provider := modeltest.New(api, func(modeltest.Request) modeltest.Answer {
				a := modeltest.Answer{Text: "One moment, José.", Calls: []modeltest.Call{{Name: "order", Args: `{"id":17}`}, {Name: "order", Args: `{}`}}}
				if api != llm.ChatCompletions { // OpenAI's own have no field for it
					a.Thinking = "Look it up."
				}
				return a
			})
			provider.Key = key
			requests := make(chan sent, 1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				s := sent{Path: r.URL.Path, Authorization: r.Header.Get("Authorization"), Key: r.Header.Get("X-Api-Key"), Version: r.Header.Get("Anthropic-Version")}
				json.Unmarshal(resultAsText.ReplaceAll(body, []byte(`"content":[{"text":$1,"type":"text"}]$2`)), &s.Body)
				requests <- s
				r.Body = io.NopCloser(bytes.NewReader(body))
				provider.ServeHTTP(w, r)
			}))
			defer server.Close()
			defer func() {
				if refusals := provider.Refusals(); refusals != nil {
					t.Errorf("refused: %q", refusals)
				}
			}()
			chat := llm.Chat{API: api, Endpoint: llm.Endpoint{URL: server.URL + c.base, Model: "gpt-5.6-sol", Key: func() string { return key }}}
			tools := []llm.Function{{Name: "order", Description: "Finds an order.", Parameters: json.RawMessage(`{"type":"object","properties":{"id":{"type":"integer"}}}`)}}
			said := []llm.ChatMessage{{Role: llm.System, Content: "Help."}, {Role: llm.User, Content: "Where is my order?"}}
			for round := range 3 {
				m, err := chat.Answer(t.Context(), said, tools)
				if err != nil {
					t.Fatal(err)
				}
				ours, read := <-requests, answer{Text: m.Content, Usage: *m.Usage}
				said = append(said, m)
				for _, call := range m.Calls {
					read.Calls = append(read.Calls, modeltest.Call{Name: call.Function.Name, Args: call.Function.Arguments})
					said = append(said, llm.ChatMessage{Role: llm.Tool, CallID: call.ID, Content: "Sent."})
				}
				if round == 1 {
					said[len(said)-1].Images = []llm.Image{{MediaType: "image/png", Data: "aGVsbG8="}}
					said = append(said, llm.ChatMessage{Role: llm.Assistant, Content: "Waiting."}, llm.ChatMessage{Role: llm.User, Content: "Go on."})
				}
				request, _ := json.Marshal(ours.Body)
				if diff := cmp.Diff(c.sdk(t, chat.URL, request), read); diff != "" {
					t.Errorf("answer %d (-SDK +ours):\n%s", round, diff)
				}
				if diff := cmp.Diff(<-requests, ours); diff != "" {
					t.Errorf("request %d (-SDK +ours):\n%s", round, diff)
				}
			}
		})
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The services are made without a client, which would read the environment.

func completion(t *testing.T, base string, request []byte) (a answer) {
	var params openaisdk.ChatCompletionNewParams
	check(t, json.Unmarshal(request, &params))
	service := openaisdk.NewChatCompletionService(option.WithBaseURL(base), option.WithAPIKey(key), option.WithMaxRetries(0))
	stream := service.NewStreaming(t.Context(), params)
	defer stream.Close()
	var whole openaisdk.ChatCompletionAccumulator
	var u openaisdk.CompletionUsage
	for stream.Next() {
		whole.AddChunk(stream.Current())
		u = stream.Current().Usage
	}
	check(t, stream.Err())
	a.Text = whole.Choices[0].Message.Content
	for _, call := range whole.Choices[0].Message.ToolCalls {
		a.Calls = append(a.Calls, modeltest.Call{Name: call.Function.Name, Args: call.Function.Arguments})
	}
	a.Usage = llm.TokenUsage{Reported: true, Input: u.PromptTokens, Cached: u.PromptTokensDetails.CachedTokens, Written: u.PromptTokensDetails.CacheWriteTokens, Output: u.CompletionTokens}
	return a
}

func response(t *testing.T, base string, request []byte) (a answer) {
	var params responses.ResponseNewParams
	check(t, json.Unmarshal(request, &params))
	// The SDK decodes every message as an input message, so a model's answers are given their type here.
	// An answer that no model wrote is sent as plain text, and is an input message.
	var raw struct{ Input []json.RawMessage }
	check(t, json.Unmarshal(request, &raw))
	for i, item := range raw.Input {
		if bytes.Contains(item, []byte(`"type":"output_text"`)) {
			var output responses.ResponseOutputMessageParam
			check(t, json.Unmarshal(item, &output))
			params.Input.OfInputItemList[i] = responses.ResponseInputItemUnionParam{OfOutputMessage: &output}
		}
	}
	service := responses.NewResponseService(option.WithBaseURL(base), option.WithAPIKey(key), option.WithMaxRetries(0))
	stream := service.NewStreaming(t.Context(), params)
	defer stream.Close()
	var whole responses.Response
	for stream.Next() {
		if event := stream.Current(); event.Type == "response.completed" {
			whole = event.AsResponseCompleted().Response
		}
	}
	check(t, stream.Err())
	a.Text = whole.OutputText()
	for _, item := range whole.Output {
		if call := item.AsFunctionCall(); item.Type == "function_call" {
			a.Calls = append(a.Calls, modeltest.Call{Name: call.Name, Args: call.Arguments})
		}
	}
	u := whole.Usage
	a.Usage = llm.TokenUsage{Reported: true, Input: u.InputTokens, Cached: u.InputTokensDetails.CachedTokens, Written: u.InputTokensDetails.CacheWriteTokens, Output: u.OutputTokens}
	return a
}

func message(t *testing.T, base string, request []byte) (a answer) {
	var params anthropic.MessageNewParams
	check(t, json.Unmarshal(request, &params))
	service := anthropic.NewMessageService(anthropicoption.WithBaseURL(base), anthropicoption.WithAPIKey(key), anthropicoption.WithMaxRetries(0))
	stream := service.NewStreaming(t.Context(), params)
	defer stream.Close()
	var whole anthropic.Message
	for stream.Next() {
		check(t, whole.Accumulate(stream.Current()))
	}
	check(t, stream.Err())
	for _, block := range whole.Content {
		if a.Text += block.Text; block.Type == "tool_use" {
			a.Calls = append(a.Calls, modeltest.Call{Name: block.Name, Args: string(block.Input)})
		}
	}
	u := whole.Usage
	a.Usage = llm.TokenUsage{
		Reported: true, Input: u.InputTokens + u.CacheReadInputTokens + u.CacheCreationInputTokens,
		Cached: u.CacheReadInputTokens, Written: u.CacheCreationInputTokens, Output: u.OutputTokens,
	}
	return a
}
