package cases

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Limits of a file. docs/reference/cases.md states them.
const (
	MaxFile = 4 << 20 // bytes

	maxCases    = 1000
	maxTurns    = 100  // of a case, and as many earlier exchanges
	maxDecided  = 10   // jobs after one message
	maxList     = 1000 // tools, and the entries of any other list
	maxValue    = 1 << 20
	maxPhrase   = 2000
	maxExpanded = 16 << 20 // bytes of all values once aliases are replaced
)

// A parser reads one file. Its methods report problems and read on, so what they return counts only if there is none.
type parser struct {
	File
	room    int // what is left of maxExpanded
	phrases map[Phrase]Phrase
}

// shared is what the file says of all cases, or a case of all its turns.
type shared struct {
	time      time.Time
	results   [][]Result
	documents []records.Passage
	person    Person
	expect    Expect
}

// Parse reads a cases file. The error is strictyaml.Problems.
func Parse(name string, doc []byte) (*File, error) {
	root, report, ok := strictyaml.Parse(name, doc, MaxFile)
	if !ok {
		return nil, report.Err()
	}
	p := parser{File: File{report: report}, room: maxExpanded, phrases: map[Phrase]Phrase{}}
	if fields, ok := root.Fields("cases", "tools", "results", "documents", "approval", "answer", "expect", "time", "notes"); ok {
		p.readFile(fields)
	}
	if err := report.Err(); err != nil {
		return nil, err
	}
	return &p.File, nil
}

func (p *parser) readFile(fields strictyaml.Map) {
	if n, ok := fields.Get("tools"); ok {
		p.readTools(n)
	}
	all := p.readShared(fields, shared{})
	n, ok := fields.Require("cases", "write cases: [{name: greeting, say: Hello}]")
	if !ok {
		return
	}
	lines := map[string]int{}
	for _, one := range filled(n, maxCases) {
		c := p.readCase(one, all)
		c.at = one
		if line, twice := lines[c.Name]; twice && c.Name != "" {
			one.Refuse(fmt.Sprintf("has the same name as the case in line %d", line), "rename one of them")
		}
		lines[c.Name] = one.Line()
		p.Cases = append(p.Cases, c)
	}
	if expect, ok := fields.Get("expect"); ok && slices.ContainsFunc(p.Cases, func(c Case) bool { return c.Record != nil }) {
		expect.Refuse("would not be checked for a case with a record", "remove it")
	}
}

// readShared adds what a file or a case says to what is said around it.
func (p *parser) readShared(fields strictyaml.Map, s shared) shared {
	if n, ok := fields.Get("time"); ok {
		s.time = readTime(n)
	}
	s.results = append([][]Result{p.readResults(fields)}, s.results...)
	s.documents = p.readDocuments(fields, s.documents)
	s.person = readPerson(fields, s.person)
	own := p.readExpect(fields)
	s.expect = Expect{
		Calls: slices.Concat(own.Calls, s.expect.Calls), NoCalls: slices.Concat(own.NoCalls, s.expect.NoCalls),
		ReplyHas: slices.Concat(own.ReplyHas, s.expect.ReplyHas), ReplyLacks: slices.Concat(own.ReplyLacks, s.expect.ReplyLacks),
	}
	return s
}

func (p *parser) readCase(n strictyaml.Place, all shared) (c Case) {
	if hasKey(n, "record") {
		return p.readRecordCase(n)
	}
	fields, ok := n.Fields("name", "say", "turns", "expect", "results", "documents", "approval", "answer", "earlier", "user", "user_name", "time", "notes", "record")
	if !ok {
		return c
	}
	own := p.readShared(fields, all)
	c = Case{Name: required(fields, "name"), Time: own.time, Results: own.results, Expect: own.expect}
	c.Customer.User, c.Customer.Name = optional(fields, "user"), optional(fields, "user_name")
	if notes, ok := fields.Get("notes"); ok {
		c.Notes = p.readJSON(notes)
	}
	for _, one := range listed(fields, "earlier", maxTurns) {
		if exchange, ok := one.Fields("say", "reply"); ok {
			c.Earlier = append(c.Earlier, Exchange{required(exchange, "say"), required(exchange, "reply")})
		}
	}
	say, hasSay := fields.Get("say")
	turns, hasTurns := fields.Get("turns")
	switch {
	case hasSay && hasTurns:
		say.Refuse("is beside turns", "make it the first of the turns")
	case hasSay:
		c.Turns = []Turn{{Say: readText(say), Documents: own.documents, Person: own.person}}
	case hasTurns:
		for _, one := range filled(turns, maxTurns) {
			c.Turns = append(c.Turns, p.readTurn(one, own))
		}
	default:
		n.Refuse("has no message", "write say: with what the customer writes, or turns: with several")
	}
	return c
}

func (p *parser) readTurn(n strictyaml.Place, around shared) Turn {
	if n.IsText() {
		return Turn{Say: readText(n), Documents: around.documents, Person: around.person}
	}
	fields, ok := n.Fields("say", "expect", "results", "documents", "approval", "answer")
	if !ok {
		return Turn{}
	}
	return Turn{
		Say: required(fields, "say"), Results: p.readResults(fields), Documents: p.readDocuments(fields, around.documents),
		Person: readPerson(fields, around.person), Expect: p.readExpect(fields),
	}
}

// readPerson replaces the decisions from around with those that are given here.
func readPerson(fields strictyaml.Map, p Person) Person {
	if n, ok := fields.Get("approval"); ok {
		p.Approval = readApproval(n)
	}
	if n, ok := fields.Get("answer"); ok {
		p.Answer = job.Decision{Verb: job.Answer, Text: readText(n)}
		if len(p.Answer.Text) > job.MaxText {
			n.Refuse(fmt.Sprintf("is %d bytes, and an answer has at most %d", len(p.Answer.Text), job.MaxText), "shorten it")
		}
	}
	return p
}

func readApproval(n strictyaml.Place) job.Decision {
	if isMap(n) {
		fields, _ := n.Fields("deny")
		return job.Decision{Verb: job.Deny, Reason: required(fields, "deny")}
	}
	word, ok := n.Word("approve", "deny", "wait")
	switch {
	case word == "approve":
		return job.Decision{Verb: job.Approve}
	case word == "deny":
		return job.Decision{Verb: job.Deny}
	case ok && word != "wait":
		n.Refuse(strictyaml.Quote(word)+" is not a decision", "write approve, deny, {deny: REASON} or wait")
	}
	return job.Decision{}
}

// readDocuments returns the passages that are given here, or else those from around.
func (p *parser) readDocuments(fields strictyaml.Map, around []records.Passage) (passages []records.Passage) {
	n, ok := fields.Get("documents")
	if !ok {
		return around
	}
	p.mentions = append(p.mentions, mention{at: n})
	for _, one := range listed(fields, "documents", maxList) {
		if passage, ok := one.Fields("path", "text"); ok {
			passages = append(passages, records.Passage{Path: required(passage, "path"), Version: 1, Text: required(passage, "text")})
		}
	}
	return passages
}

func readTime(n strictyaml.Place) time.Time {
	text, ok := n.Scalar()
	at, err := time.Parse(time.RFC3339, strings.Replace(text, " ", "T", 1))
	if ok && err != nil {
		n.Refuse(strictyaml.Quote(text)+" is not a time with its zone", "write one such as 2026-03-02T10:00:00+01:00")
	}
	return at
}

// readText takes a number as the text that was typed, since customers write order numbers.
func readText(n strictyaml.Place) string {
	text, ok := n.Scalar()
	if ok && strings.TrimSpace(text) == "" {
		n.Refuse("is empty", "write a text")
	}
	return text
}

func required(fields strictyaml.Map, key string) string {
	fields.Require(key, "write "+key+": and a text")
	return optional(fields, key)
}

func optional(fields strictyaml.Map, key string) string {
	n, ok := fields.Get(key)
	if !ok {
		return ""
	}
	return readText(n)
}

// listed returns the entries of an optional list. A single one needs no list.
func listed(fields strictyaml.Map, key string, limit int) []strictyaml.Place {
	n, ok := fields.Get(key)
	if !ok || n.Empty() {
		return nil
	}
	if isMap(n) || isOneValue(n) {
		return []strictyaml.Place{n}
	}
	list, _ := n.List(limit)
	return list
}

func isMap(n strictyaml.Place) bool {
	for key := range n.Children() {
		return key != ""
	}
	return false
}

// hasContent tells a list that was refused from one that is empty.
func hasContent(n strictyaml.Place) bool {
	for range n.Children() {
		return true
	}
	return n.IsText()
}

// isOneValue is false for a text with a comma, which may be meant as several.
func isOneValue(n strictyaml.Place) (is bool) {
	n.EachScalar(func(at strictyaml.Place, text string) { is = at == n && !strings.Contains(text, ",") })
	return is
}

// filled returns the entries of a list that must have some, or nothing would be tested.
func filled(n strictyaml.Place, limit int) []strictyaml.Place {
	list, ok := n.List(limit)
	if ok && len(list) == 0 {
		n.Refuse("is empty", "write at least one")
	}
	return list
}
