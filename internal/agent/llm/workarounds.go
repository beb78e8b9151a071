package llm

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxWorkarounds = 32 // times that one request is reworded
	maxSimplified  = 3  // schemas that are simplified one by one; after them, all are at once
)

// workarounds are what a conversation does without, because its endpoint has refused it. Servers differ too much, and
// change too often, for a table of who takes what; and a refused request costs nothing.
type workarounds struct {
	identity string // of the Chat that needs them

	plain          bool // nothing that the endpoint wrote goes back but text and calls
	fillReasoning  bool // each answer has reasoning_content
	fillSignatures bool // each answer's first call has a thought signature
	noThinking     bool // without the option thinking
	noExtras       bool // without the optional fields that we add
	noMarks        bool // without the cache marks of OpenAI's protocols
	keepMoved      bool // thinking goes back even at another position than it was written at
	noStream       bool
	shortAnswer    bool // a low default for max_tokens
	noPDFs         bool
	noPhase        bool // of answers that we write as items
	reasoningFrom  int  // earlier answers go without their reasoning
	imagesFrom     int  // earlier messages go without their images

	refusedImages []string // the data of single images that are left out
	suspects      int      // how many of them have been left out in turn to find a damaged one; if any, the last is on trial

	flat, typed bool     // for all schemas; see flatten and addTypes
	simplified  []string // tools whose schemas have only the basic keywords
	omitted     []string // tools that are not offered
}

// workaroundsIn returns those that the model's last answer needed.
func workaroundsIn(said []ChatMessage, identity string) workarounds {
	for _, m := range slices.Backward(said) {
		if m.workarounds != nil && m.workarounds.identity == identity {
			return *m.workarounds
		}
	}
	return workarounds{identity: identity}
}

var (
	aboutImages = lazy.Regexp(`(?i)image|vision|multi-?modal`)
	aboutPDFs   = lazy.Regexp(`(?i)pdf|\bfile\b|content.*\btype`)
	aboutSchema = lazy.Regexp(`(?i)schema|grammar|function[._]parameters`)
	// A mark also changes the form of the prompt, which is the first message.
	aboutPrompt = lazy.Regexp(`(?i)\b(developer|instructions|(messages|input)\W+0)\b`)
	// Anthropic binds thinking to all that precedes it, so it refuses the blocks behind any change, but takes new ones.
	aboutThinking = lazy.Regexp("Invalid .?signature.? in .?thinking")
	toolIndex     = lazy.Regexp(`(?:tools\[0\]\.function_declarations|\btools)[\[.](\d+)`)
)

// remedyTable has the workarounds for refusals that say what is wrong. Those with anyStatus also come as a 404 or 500.
var remedyTable = []struct {
	refusal   *lazy.Pattern
	anyStatus bool
	apply     func(*workarounds)
}{
	{lazy.Regexp(`(?i)reasoning[_ ]content`), false, func(w *workarounds) { w.fillReasoning = true }},
	{lazy.Regexp(`(?i)thought[_ ]?signature`), false, func(w *workarounds) { w.fillSignatures = true }},
	// Other makers' models that speak Anthropic's protocol may demand their thinking, wherever it is.
	{lazy.Regexp(`(?i)thinking|reasoning`), false, func(w *workarounds) { w.keepMoved = true }},
	// Anthropic cannot begin to think in the middle of a run of calls.
	{lazy.Regexp(`(?i)expected .?thinking|start with a thinking`), false, func(w *workarounds) { w.plain, w.noThinking = true, true }},
	{lazy.Regexp(`Item with id`), true, func(w *workarounds) { w.plain = true }},
	{lazy.Regexp(`stream_options|include_usage|cache_control|Encrypted content is not supported|['"](include|store)['"]`), false, func(w *workarounds) { w.noExtras = true }},
	{lazy.Regexp(`(?i)\bstream(ing)?\b`), false, func(w *workarounds) { w.noStream = true }},
	{lazy.Regexp(`max_tokens`), false, func(w *workarounds) { w.shortAnswer = true }},
}

// remedies returns what may be tried after err, the most promising first.
func (w workarounds) remedies(err error, said []ChatMessage, functions []Function) (all []workarounds) {
	var text string
	refused, badRequest := errors.AsType[*refusedError](err)
	later, isLater := errors.AsType[*LaterError](err)
	switch {
	case badRequest && !errors.Is(err, ErrDeclined) && !errors.Is(err, ErrContextLength): // what to shorten is the caller's choice
		text = refused.failure.text()
	case isLater && !later.Limited:
		text = later.failure.text()
	default:
		return nil
	}
	add := func(apply func(*workarounds)) {
		next := w
		apply(&next)
		all = append(all, next)
	}

	noMarks := func(w *workarounds) { w.noMarks = true }
	if strings.Contains(text, markField) || badRequest && aboutPrompt.MatchString(text) {
		add(noMarks)
	}

	noImages := func(w *workarounds) { w.imagesFrom = len(said) }
	if aboutThinking.MatchString(text) {
		add(func(w *workarounds) { w.reasoningFrom = len(said) })
	}
	if i := blamedTool(text, w.offered(functions)); i >= 0 || aboutSchema.MatchString(text) {
		all = append(all, w.schemaRemedies(w.offered(functions), i)...)
	}
	noPDFs := func(w *workarounds) { w.noPDFs = true }
	if next, ok := w.withoutAnImage(text, said); ok && aboutImages.MatchString(text) {
		all = append(all, next)
	}
	if aboutPDFs.MatchString(text) {
		add(noPDFs)
	}
	if aboutImages.MatchString(text) {
		add(noImages)
	}
	for _, r := range remedyTable {
		if (badRequest || r.anyStatus) && r.refusal.MatchString(text) {
			add(r.apply)
		}
	}

	if badRequest {
		add(noMarks)
		add(func(w *workarounds) { w.noPhase = true })
	}
	if badRequest && !w.plain { // some endpoints refuse fields that they, or a proxy before them, wrote
		add(func(w *workarounds) { w.plain, w.fillReasoning = true, false })
	}
	if badRequest {
		add(noPDFs)
		add(noImages)
	}
	return all
}

// schemaRemedies returns ever plainer ways to offer the tools. blamed is the one that the endpoint refuses, or -1.
func (w workarounds) schemaRemedies(offered []Function, blamed int) []workarounds {
	w.flat = true
	first, second := w, w
	var all []string
	for _, f := range offered {
		all = append(all, f.Name)
	}
	if blamed < 0 {
		first.typed, second.simplified = true, all
		return []workarounds{w, first, second}
	}
	name := []string{offered[blamed].Name}
	first.simplified, second.omitted = slices.Concat(w.simplified, name), slices.Concat(w.omitted, name)
	if len(w.simplified) >= maxSimplified {
		first.simplified = all
	}
	if len(offered) == 1 { // an endpoint that takes no tool at all must not seem to work
		return []workarounds{w, first}
	}
	return []workarounds{w, first, second}
}

// blamedTool returns the index of the tool whose definition a refusal is about, or -1.
func blamedTool(text string, offered []Function) int {
	if match := toolIndex.FindStringSubmatch(text); match != nil {
		if i, err := strconv.Atoi(match[1]); err == nil && i < len(offered) {
			return i
		}
	}
	if !aboutSchema.MatchString(text) {
		return -1
	}
	return slices.IndexFunc(offered, func(f Function) bool {
		return slices.ContainsFunc([]string{`'`, `"`, "`"}, func(quote string) bool { return strings.Contains(text, quote+f.Name+quote) })
	})
}

// offered returns the functions that are not left out.
func (w workarounds) offered(functions []Function) []Function {
	return slices.DeleteFunc(slices.Clone(functions), func(f Function) bool { return slices.Contains(w.omitted, f.Name) })
}

// offer returns the functions as the endpoint gets them. A schema that needs no change keeps the order of its keys, in
// which a model tends to write the arguments.
func (w workarounds) offer(functions []Function, api API) []Function {
	functions = w.offered(functions)
	flat := w.flat || api == Responses || api == Anthropic // their makers are known to need it
	for i, f := range functions {
		simple := slices.Contains(w.simplified, f.Name)
		if flat || w.typed || simple {
			functions[i].Parameters = mendedSchema(f.Parameters, simple, w.typed || simple)
		}
	}
	return functions
}
