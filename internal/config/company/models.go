package company

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxFallbacks = 8
	maxOptions   = 64 << 10 // bytes of JSON
)

// ModelChoice is a language model and where it is served.
type ModelChoice struct {
	Provider Provider
	Name     string          // "" for the one in the node file
	Options  json.RawMessage // an object whose members are added to each request; nil for none
	Price    *budget.Price   // nil: the role's
}

// Models returns the models that the node asks for this runner, in order of preference: none unless it is a model.
func (r RunnerSpec) Models() []ModelChoice {
	if r.models == nil && r.Traits().Name == runners.Model {
		return []ModelChoice{{Name: r.Model.Name}}
	}
	return r.models
}

// HasProvider reports whether the runner's first model is served by a provider, and not by the node's chat.
func (r RunnerSpec) HasProvider() bool { return len(r.models) > 0 && r.models[0].Provider.Name != "" }

const writeOptions = "write it into options: {…}"

var modelFix = otherSpellings(map[string]string{
	"model": "write name", "id": "write name", "modelname": "write name", "system": "write prompt", "instructions": "write prompt",
	"maxtokens": writeOptions, "maxoutputtokens": writeOptions, "maxcompletiontokens": writeOptions, "temperature": writeOptions,
	"topp": writeOptions, "thinking": writeOptions, "reasoning": writeOptions, "reasoningeffort": writeOptions,
	"params": "write options", "parameters": "write options", "extrabody": "write options",
	"api": declareProvider, "url": declareProvider, "baseurl": declareProvider, "key": declareProvider, "apikey": declareProvider,
})

const declareProvider = "write it into providers: at the top of the document, and name that provider here"

// readModel reads a model runner into r.
func (r *RunnerSpec) readModel(n strictyaml.Place, providers map[string]Provider) {
	fields, ok := n.FieldsOr(modelFix, "prompt", "name", "review", "provider", "options", "price", "fallback", "history", "style")
	if !ok {
		return
	}
	first := readModelChoice(fields, providers)
	r.Model.Name, r.models = first.Name, []ModelChoice{first}
	if fallback, has := fields.Get("fallback"); has {
		r.readFallbacks(fallback, providers)
	}
	if len(r.models) == 1 && first.Provider.Name == "" && first.Options == nil && first.Price == nil {
		r.models = nil // ModelSpec says it all
	}
	if review, has := fields.Get("review"); has {
		r.Model.Review = readPrompt(review)
	}
	if history, has := fields.Get("history"); has {
		r.Model.readHistory(history)
	}
	if style, has := fields.Get("style"); has {
		r.Model.Style = readStyle(style)
	}
	if prompt, ok := fields.Require("prompt", "write what the agent is to do"); ok {
		r.Model.Prompt = readPrompt(prompt)
	}
}

func (r *RunnerSpec) readFallbacks(n strictyaml.Place, providers map[string]Provider) {
	const form = "write fallback: [{provider: local, name: qwen3}]"
	if n.IsText() {
		n.Refuse("is a text, not a list of models", form)
		return
	}
	list, _ := n.List(maxFallbacks)
	for _, one := range list {
		if one.IsText() {
			one.Refuse("does not say which provider and which model", form)
			continue
		}
		fields, ok := one.FieldsOr(modelFix, "provider", "name", "options", "price")
		if !ok {
			continue
		}
		m := readModelChoice(fields, providers)
		if _, has := fields.Get("provider"); !has && r.HasProvider() {
			one.Warn("names no provider, so it is asked of the chat in each node's file", "write provider: "+r.models[0].Provider.Name+" if that is meant")
		} else if slices.ContainsFunc(r.models, func(o ModelChoice) bool { return o.Provider.Name == m.Provider.Name && o.Name == m.Name }) {
			one.Warn("repeats an earlier model, and is unavailable whenever that is", "name another provider or another model")
		}
		r.models = append(r.models, m)
	}
}

func readModelChoice(fields strictyaml.Map, providers map[string]Provider) (m ModelChoice) {
	n, hasProvider := fields.Get("provider")
	if hasProvider {
		m.Provider = providerOf(n, providers)
		fields.Require("name", "write name: and the provider's name for the model")
	}
	if n, has := fields.Get("name"); has {
		var ok bool
		if m.Name, ok = n.Text(); ok && m.Name == "" && hasProvider {
			n.Refuse("is empty", "write the provider's name for the model")
		} else if ok {
			line(n, m.Name, MaxTitle)
		}
	}
	if n, has := fields.Get("options"); has {
		m.Options = readOptions(n)
	}
	if n, has := fields.Get("price"); has {
		m.Price = readPrice(n)
	}
	return m
}

func providerOf(n strictyaml.Place, declared map[string]Provider) Provider {
	name, ok := n.Text()
	p, found := findProvider(declared, name)
	if ok && !found {
		names := providerNames(declared)
		fix := "declare it under providers: at the top of the document, with api and url, or write one of " + strings.Join(names[:min(len(names), 10)], ", ")
		if near := strictyaml.Nearest(strings.ToLower(name), names, 1); len(near) == 1 {
			fix = "write " + near[0] + ", or declare it under providers: at the top of the document"
		}
		n.Refuse("the document has no provider "+strictyaml.Quote(name), fix)
	}
	return p
}

// ownOptions are the members of a request that the node writes, in any of the protocols, with what to do instead.
var ownOptions = map[string]string{
	"model":        "write the model's name beside options, as name",
	"messages":     "remove it",
	"input":        "remove it",
	"system":       "write it into prompt",
	"instructions": "write it into prompt",
	"tools":        "give the role tools with servers and seat_tools",
	"stream":       "remove it",
}

// numericOption matches the paths of the usual options that are numbers.
var numericOption = lazy.Regexp(`(_tokens|_penalty|\.(temperature|top_p|top_k|seed))$`)

func readOptions(n strictyaml.Place) json.RawMessage {
	names, values, ok := n.Entries(MaxArgs)
	if !ok || len(names) == 0 {
		return nil
	}
	for i, name := range names {
		if fix, own := ownOptions[strings.ToLower(name)]; own {
			values[i].Refuse("is set by the node", fix)
		}
	}
	n.EachText(func(at strictyaml.Place, text string) {
		if len(secretsIn(text)) > 0 {
			at.Refuse("names a secret, which is not filled in here", "write it into the provider's key or headers")
		}
		if _, err := strconv.ParseFloat(text, 64); err == nil && numericOption.MatchString(at.Path()) {
			at.Warn("is sent as a text, and providers expect a number", "remove the quotes")
		}
	})
	options, _ := n.JSON(maxOptions)
	return options
}

// unpriced reports whether the role has a model whose cost is neither reported nor follows from a price.
func (r Role) unpriced() bool {
	if t := r.Runner.Traits(); r.Price != nil || !t.Tokens || t.Cost {
		return false
	}
	models := r.Runner.Models()
	return len(models) == 0 || slices.ContainsFunc(models, func(m ModelChoice) bool { return m.Price == nil })
}
