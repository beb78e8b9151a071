package strictyaml

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/scanner"
	"github.com/goccy/go-yaml/token"
)

// Parse reads the one document in doc and returns its root. When it is not a
// readable document, or longer than maxBytes, ok is false and the report says
// why. The source names the document in every problem.
func Parse(source string, doc []byte, maxBytes int) (root Place, report *ProblemReport, ok bool) {
	return read(source, doc, maxBytes, tooCostly)
}

// ParseApplied is Parse for a stored document. It also reads the shapes that are slow to parse, which earlier builds took.
func ParseApplied(source string, doc []byte, maxBytes int) (root Place, report *ProblemReport, ok bool) {
	return read(source, doc, maxBytes, func(token.Tokens) (Problem, bool) { return Problem{}, false })
}

// A tokenCheck finds a reason to keep a document from the parser.
type tokenCheck func(token.Tokens) (p Problem, found bool)

func read(source string, doc []byte, maxBytes int, check tokenCheck) (root Place, report *ProblemReport, ok bool) {
	report = NewReport(source)
	// The scanner and the parser are somebody else's, and a document comes from
	// outside: a panic in them is a fault of the document, not of this process.
	defer func() {
		if r := recover(); r != nil {
			report.Add(Problem{Message: fmt.Sprintf("is YAML that the parser cannot take (%v)", r), Fix: "write it more plainly"})
			root, ok = Place{}, false
		}
	}()
	if len(doc) > maxBytes { // callers read only one byte more, so the size is not known, and a byte order mark must count
		report.Add(Problem{Message: fmt.Sprintf("is larger than the limit of %d bytes", maxBytes), Fix: "make it shorter"})
		return Place{}, report, false
	}

	doc = bytes.TrimPrefix(doc, []byte("\ufeff"))
	if line, column, bad := invalidUTF8(doc); bad {
		report.Add(Problem{Line: line, Column: column, Message: "is not UTF-8 text", Fix: "save the file as UTF-8"})
		return Place{}, report, false
	}
	report.lookalikes = findLookalikes(source, string(doc))
	body := parse(report, strings.ReplaceAll(string(doc), "\r\n", "\n"), check) // the scanner counts two lines for \r\n after a comment
	if body == nil {
		return Place{}, report, false
	}
	b := builder{report: report, anchors: map[string]*value{}}
	v := b.build(body, 1)
	return Place{v: v, report: report}, report, v.kind != kindRefused
}

// parse returns the body of the one document, or nil after it has reported.
func parse(report *ProblemReport, doc string, check tokenCheck) ast.Node {
	tokens, ok := scan(report, doc)
	if !ok {
		return nil
	}
	if p, found := check(tokens); found {
		report.Add(p)
		return nil
	}

	warnOfPlainText(report, tokens)
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey()) // Fields reports duplicates, with both lines
	if err != nil {
		report.Add(withBetterFix(syntaxProblem(err), doc))
		return nil
	}
	var body ast.Node
	for _, d := range file.Docs {
		if d.Body == nil {
			continue
		}
		if _, directive := d.Body.(*ast.DirectiveNode); directive {
			continue
		}
		if body != nil {
			line, column := position(d.Body)
			report.Add(Problem{Line: line, Column: column, Message: "a second document begins here", Fix: "keep one document in the file"})
			return nil
		}
		body = d.Body
	}
	if body == nil {
		report.Add(Problem{Message: "is empty", Fix: "write the document"})
	}
	return body
}

// scan is lexer.Tokenize with limits: the scanner takes a document whole, a
// token costs a hundred times its text, and the parser recurses once a level.
func scan(report *ProblemReport, doc string) (token.Tokens, bool) {
	if n := signs(doc); n > maxSigns {
		report.Add(Problem{Message: fmt.Sprintf("has %d signs that YAML knows, and at most %d are read", n, maxSigns), Fix: "make it shorter"})
		return nil, false
	}
	var s scanner.Scanner
	var tokens token.Tokens
	s.Init(doc)
	for {
		more, err := s.Scan()
		if errors.Is(err, io.EOF) {
			break
		}
		tokens.Add(more...)
		if err != nil {
			p := Problem{Message: "is not valid YAML", Fix: "correct the YAML"}
			if len(more) > 0 {
				last := more[len(more)-1]
				p = withBetterFix(problemAt(last, "is not valid YAML: "+last.Error, p.Fix), doc)
				if strings.Contains(last.Error, "tab character") || strings.Contains(last.Error, "\t") {
					p.Message, p.Fix = "is not valid YAML: there is a tab here", "indent with spaces, not tabs"
				}
			}
			report.Add(p)
			return nil, false
		}
	}
	if tk := tooDeep(tokens); tk != nil {
		report.Add(problemAt(tk, fmt.Sprintf("nested deeper than %d levels", maxDepth), "write it flatter"))
		return nil, false
	}
	return tokens, true
}

// signs counts what can begin a token. The tokens of a document are at most
// twice as many and one.
func signs(doc string) int {
	n := 0
	for i := 0; i < len(doc); i++ {
		switch doc[i] {
		case '[', ']', '{', '}', ',', ':', '#', '&', '*', '!', '?', '|', '>', '%', '"', '\'':
			n++
		case '-':
			if i+1 == len(doc) || doc[i+1] <= ' ' { // a list's dash; inside a word it is a letter
				n++
			}
		}
	}
	return n
}

// tooDeep returns the token that nests too deep, before the parser recurses
// into it. Nesting by indentation is left to the builder: a document has no room
// for much of it.
func tooDeep(tokens token.Tokens) *token.Token {
	flow, inLine, line := 0, 0, 0
	for _, tk := range tokens {
		if tk.Position != nil && tk.Position.Line != line {
			line, inLine = tk.Position.Line, 0
		}
		switch tk.Type {
		case token.SequenceStartType, token.MappingStartType:
			flow++
		case token.SequenceEndType, token.MappingEndType:
			flow--
		case token.SequenceEntryType, token.MappingKeyType:
			inLine++
		default: // nothing else nests
		}
		if flow > maxDepth || inLine > maxDepth {
			return tk
		}
	}
	return nil
}

func syntaxProblem(err error) Problem {
	const fix = "correct the YAML"
	var syntax *yaml.SyntaxError
	if errors.As(err, &syntax) {
		return problemAt(syntax.Token, "is not valid YAML: "+syntax.Message, fix)
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	return Problem{Message: "is not valid YAML: " + first, Fix: fix}
}

func problemAt(tk *token.Token, message, fix string) Problem {
	p := Problem{Message: message, Fix: fix}
	if tk != nil && tk.Position != nil {
		p.Line, p.Column = tk.Position.Line, tk.Position.Column
	}
	return p
}

func invalidUTF8(doc []byte) (line, column int, bad bool) {
	if utf8.Valid(doc) {
		return 0, 0, false
	}
	line, column = 1, 1
	for len(doc) > 0 {
		r, size := utf8.DecodeRune(doc)
		if r == utf8.RuneError && size <= 1 {
			break
		}
		column++
		if r == '\n' {
			line, column = line+1, 1
		}
		doc = doc[size:]
	}
	return line, column, true
}
