package cases

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var serverTool = lazy.Regexp(`^[\w-]+__[\w-]+$`)

func (p *parser) readTools(n strictyaml.Place) {
	names, values, _ := n.Entries(maxList)
	for i, at := range values {
		if !serverTool.MatchString(names[i]) {
			at.Refuse("is not the name of a server's tool", "write the server, two underscores and the tool, such as shop__get_order")
		}
		fields, _ := at.Fields("description", "args", "reads") // no key is required
		t := Tool{Name: names[i], Description: optional(fields, "description"), Args: json.RawMessage(`{"type":"object"}`), at: at}
		if args, ok := fields.Get("args"); ok {
			t.Args = p.readJSON(args)
			if t.Args != nil && members(t.Args)["type"] != "object" {
				args.Refuse("is not the JSON schema of an object", "write {type: object, properties: {order: {type: string}}}")
			}
		}
		if reads, ok := fields.Get("reads"); ok {
			t.Reads, _ = reads.Bool()
		}
		p.Tools = append(p.Tools, t)
	}
}

// readJSON returns nil after a problem.
func (p *parser) readJSON(n strictyaml.Place) json.RawMessage {
	if p.room < 0 {
		return nil
	}
	value, ok := n.JSON(maxValue)
	p.spend(n, len(value))
	if !ok {
		p.spend(n, maxValue) // so that aliases of a bad value are not read without end
		return nil
	}
	return value
}

func (p *parser) spend(n strictyaml.Place, bytes int) {
	if p.room < bytes {
		n.Refuse(fmt.Sprintf("brings the file's values to over %d bytes", maxExpanded), "split the file, or repeat less with aliases")
	}
	p.room -= bytes
}

// readCalls reads the keys tool and args.
func (p *parser) readCalls(fields strictyaml.Map, isResult bool) (c Calls) {
	_, isMade := fields.Get("made")
	if args, ok := fields.Get("args"); ok {
		c.Args = p.readJSON(args)
		if c.Args != nil && members(c.Args) == nil {
			args.Refuse("is not a map of arguments", "write one such as {order: A-17}")
		}
	}
	if name, ok := fields.Require("tool", "write tool: and its name, such as shop__get_order"); ok {
		c.Tool = readText(name)
		p.mentions = append(p.mentions, mention{c, name, isResult, isMade})
	}
	return c
}

func (p *parser) readResults(around strictyaml.Map) (results []Result) {
	for _, n := range listed(around, "results", maxList) {
		fields, ok := n.Fields("tool", "args", "result", "error", "once")
		if !ok {
			continue
		}
		r := p.readResult(n, fields)
		if once, ok := fields.Get("once"); ok {
			r.Once, _ = once.Bool()
		}
		results = append(results, r)
	}
	return results
}

func (p *parser) readResult(n strictyaml.Place, fields strictyaml.Map) Result {
	r := Result{Calls: p.readCalls(fields, true), Error: optional(fields, "error")}
	value, hasValue := fields.Get("result")
	_, hasError := fields.Get("error")
	switch {
	case hasValue && hasError:
		n.Refuse("has both a result and an error", "keep one of them")
	case hasValue:
		r.Value = p.readJSON(value)
	case !hasError:
		n.Refuse("has no result", "write result: with the tool's JSON or text, or error: with its message")
	}
	return r
}

func (p *parser) readExpect(around strictyaml.Map) (e Expect) {
	n, ok := around.Get("expect")
	if !ok {
		return e
	}
	fields, _ := n.Fields("calls", "no_calls", "reply_has", "reply_lacks") // no key is required
	calls := listed(fields, "calls", maxList)
	if at, has := fields.Get("calls"); has && len(calls) == 0 && !hasContent(at) {
		at.Refuse("is empty, so it checks nothing", "remove it, or name the tools that must not be called in no_calls")
	}
	for _, one := range calls {
		e.Calls = append(e.Calls, p.readExpectedCall(one, "tool", "args", "verdict", "made", "times"))
	}
	for _, one := range listed(fields, "no_calls", maxList) {
		e.NoCalls = append(e.NoCalls, p.readExpectedCall(one, "tool", "args", "verdict", "made"))
	}
	for _, one := range listed(fields, "reply_has", maxList) {
		e.ReplyHas = append(e.ReplyHas, p.readPhrase(one))
	}
	for _, one := range listed(fields, "reply_lacks", maxList) {
		e.ReplyLacks = append(e.ReplyLacks, p.readPhrase(one))
	}
	return e
}

// readExpectedCall reads a tool's name, or a map with these keys.
func (p *parser) readExpectedCall(n strictyaml.Place, keys ...string) (e ExpectedCall) {
	if n.IsText() {
		e.Tool = readText(n)
		p.mentions = append(p.mentions, mention{Calls: e.Calls, at: n})
		return e
	}
	fields, ok := n.Fields(keys...)
	if !ok {
		return e
	}
	e.Calls = p.readCalls(fields, false)
	if at, ok := fields.Get("verdict"); ok {
		word, ok := at.Word(string(Allowed), string(NeedsApproval), string(Denied))
		e.Verdict = Verdict(word)
		if ok && e.Verdict != Allowed && e.Verdict != NeedsApproval && e.Verdict != Denied {
			at.Refuse(strictyaml.Quote(word)+" is not a verdict", "write allowed, needs_approval or denied")
		}
	}
	if at, ok := fields.Get("made"); ok {
		made, ok := at.Bool()
		e.Made = &made
		if ok && (made && e.Verdict == Denied || !made && e.Verdict == Allowed) {
			at.Refuse("contradicts the verdict, so no call has both", "keep one of them")
		}
	}
	if at, ok := fields.Get("times"); ok {
		e.Times, ok = at.Int()
		if ok && e.Times < 1 {
			at.Refuse("is less than 1", "put a call that must not be made into no_calls")
		}
	}
	return e
}

// readPhrase reads a text, or {pattern: …}.
func (p *parser) readPhrase(n strictyaml.Place) (phrase Phrase) {
	if isMap(n) {
		fields, _ := n.Fields("pattern")
		phrase = Phrase{Text: required(fields, "pattern"), IsPattern: true}
	} else {
		phrase.Text = readText(n)
	}
	if known, has := p.phrases[phrase]; has {
		return known
	}
	if len(phrase.Text) > maxPhrase {
		n.Refuse(fmt.Sprintf("is %d bytes, and at most %d are read", len(phrase.Text), maxPhrase), "shorten it")
		return phrase
	}
	if strings.ContainsFunc(phrase.Text, isStrayControl) {
		n.Warn("has a control character, so it will match no reply", `write it in single quotes: in double quotes, \b is a backspace`)
	}

	source := norm.NFC.String(phrase.Text)
	hasWords := strings.ContainsFunc(source, unicode.IsLetter) || strings.ContainsFunc(source, unicode.IsDigit)
	if hasWords && !phrase.IsPattern { // a dash alone means that very dash
		source = asTyped(source)
	}
	if !phrase.IsPattern { // a model may break a line between any two words
		source = strings.Join(strings.Fields(regexp.QuoteMeta(source)), `[\s\p{Z}]+`)
	}

	pattern, err := regexp.Compile("(?i)" + source)
	if err != nil {
		n.Refuse("is not a pattern: "+err.Error(), "write a regular expression in RE2's syntax, or a plain text without pattern:")
	}
	p.phrases[phrase] = Phrase{phrase.Text, phrase.IsPattern, pattern}
	return p.phrases[phrase]
}
