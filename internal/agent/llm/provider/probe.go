package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Finding is what one request has shown of a model.
type Finding struct {
	Provider string   `json:"provider"` // "" for the node's chat
	Model    string   `json:"model"`
	API      string   `json:"api"`
	URL      string   `json:"url,omitempty"` // that was asked, without its query
	OK       bool     `json:"ok"`
	Works    []string `json:"works"`
	Problem  string   `json:"problem,omitempty"`
	Fix      string   `json:"fix,omitempty"`
	Notes    []string `json:"notes,omitempty"`
}

var probeTool = llm.Function{
	Name: "ping", Description: "Checks the connection.",
	Parameters: json.RawMessage(`{"type":"object","properties":{"word":{"type":"string","description":"any word"}},"required":["word"]}`),
}

// Probe asks a model to call a tool, and reports what works and what to change.
func (p *Pool) Probe(ctx context.Context, m company.ModelChoice) Finding {
	f := Finding{Provider: m.Provider.Name, Model: m.Name, API: m.Provider.API, Works: []string{}}
	if f.API == "" {
		f.API = company.APIChat
	}
	chat, secrets, err := p.open(ctx, m)
	if err != nil {
		f.Problem, f.Fix = err.Error(), "run this where a node runs, with its environment and its --config or --secrets-dir"
		return f
	}
	f.Model = chat.Model
	if u, err := url.Parse(chat.Address()); err == nil {
		u.User, u.RawQuery = nil, ""
		f.URL = u.String()
	}
	began := time.Now()
	answer, err := chat.Answer(ctx, []llm.ChatMessage{
		{Role: llm.System, Content: "You test a connection."},
		{Role: llm.User, Content: `Call the tool ping with the word "hello".`},
	}, []llm.Function{probeTool})
	if err != nil {
		f.Problem, f.Fix = withoutSecrets(err, secrets).Error(), advice(err, m)
		return f
	}
	f.Works = append(f.Works, "answers in "+time.Since(began).Round(time.Millisecond).String())
	f.judge(answer)
	return f
}

// judge records what an answer shows.
func (f *Finding) judge(answer llm.ChatMessage) {
	var args struct{ Word *string }
	switch {
	case len(answer.Omitted) > 0:
		f.Problem, f.Fix = "the endpoint refuses requests with a tool", "choose a model that can call tools, or turn that on in its server"
	case len(answer.Calls) == 0 && strings.Contains(answer.Content, probeTool.Name) && strings.Contains(answer.Content, "{"):
		f.Problem = "the model wrote its call as text"
		f.Fix = "turn on the server's parser of tool calls (llama.cpp: --jinja; vLLM: --enable-auto-tool-choice and --tool-call-parser)"
	case len(answer.Calls) == 0:
		f.Problem, f.Fix = "the model did not call the tool", "choose a model that can call tools, or turn that on in its server"
	case answer.Calls[0].Function.Name != probeTool.Name || json.Unmarshal([]byte(answer.Calls[0].Function.Arguments), &args) != nil:
		f.Problem, f.Fix = "the model called another tool, or its arguments are not JSON", "raise the limit of output tokens in options, or choose a stronger model"
	default:
		f.OK, f.Works = true, append(f.Works, "calls tools")
		if args.Word == nil {
			f.Notes = append(f.Notes, "its call lacks a required argument; a stronger model may be needed")
		}
	}
	switch u := answer.Usage; {
	case u == nil || !u.Reported:
		f.Notes = append(f.Notes, "it reports no usage, so only a cap on turns bounds what it spends")
	case u.USD > 0:
		f.Works = append(f.Works, fmt.Sprintf("reports usage (%d tokens in, %d out) and cost", u.Input, u.Output))
	default:
		f.Works = append(f.Works, fmt.Sprintf("reports usage (%d tokens in, %d out)", u.Input, u.Output))
	}
}

// advice says what to change after a request has failed.
func advice(err error, m company.ModelChoice) string {
	address, key := "the provider's url", "the secret "+m.Provider.Key
	switch own := makers[m.Provider.Name]; {
	case m.Provider.Name == "":
		address, key = "chat.url", "chat.key_file"
	case m.Provider.URL == "":
		if address = own.urlVar; m.Provider.Key == "" {
			key = own.keyVar
		}
	case m.Provider.Key == "":
		key = "the provider's key, which names no secret yet"
	}
	later, isLater := errors.AsType[*llm.LaterError](err)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return "check " + address + ", or wait longer with --timeout: a local server may still be loading the model"
	case errors.Is(err, llm.ErrNoCredit):
		return "add credit to the account, or raise its spending limit"
	case isLater && later.Limited:
		return "try again later; if seats meet this limit often, set the provider's concurrency, or give them a fallback"
	case errors.Is(err, llm.ErrUnknownEnding):
		return "if the server's manual says that this finish reason is a normal end, list it in the model's option normal_finish_reasons"
	case errors.Is(err, llm.ErrKeyRefused) && strings.Contains(err.Error(), "anthropic-workspace-id"):
		return "give the provider `headers: {anthropic-workspace-id: ID}` with the id of a workspace, or use a key of one workspace"
	case isLater && later.Refused && (errors.Is(err, llm.ErrKeyRefused) || strings.Contains(err.Error(), `"403 `)):
		return "check " + key + ", and that the account may use this model"
	case isLater && later.Refused:
		return "check the model's name, the provider's api, and " + address + ", which ends in /v1 for most servers but Anthropic's"
	case isLater:
		return "check that the server runs and that " + address + " is right; else try again later"
	case errors.Is(err, llm.ErrBadRequest) && m.Options != nil:
		return "correct the model's options as the endpoint says, and check its name and the provider's api"
	case errors.Is(err, llm.ErrBadRequest):
		return "check the model's name and the provider's api, and that the model can call tools"
	}
	return "check that " + address + " is that of an API, and that the provider's api names its protocol"
}
