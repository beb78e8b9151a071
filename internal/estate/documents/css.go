package documents

import (
	"slices"
	"strings"

	"github.com/tdewolff/parse/v2"
	"github.com/tdewolff/parse/v2/css"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// This file divides style sheets into rules. It takes only its tokens from the library, whose parser skips the rules within
// @container, and most nested ones.

// An effort counts and bounds the work on a document's styles. Its unit is one comparison of a simple selector with an element.
type effort struct{ spent int }

const (
	maxComparisons = 100_000_000
	tokenCost      = 50  // a token takes memory too
	selectorCost   = 500 // to compile and sort one, besides a token's cost for each of its bytes
	maxBlocks      = 16  // within each other
)

// spend reports whether there is room for some more work. Once there is not, there is none for any other.
func (e *effort) spend(work int) bool {
	e.spent += work

	return !e.exhausted()
}

func (e *effort) exhausted() bool { return e.spent > maxComparisons }

// tokens is a part of a style sheet, without comments.
type tokens []css.Token

func (ts tokens) String() string {
	var text strings.Builder
	for _, t := range ts {
		text.Write(t.Data)
	}

	return strings.TrimSpace(text.String())
}

func (ts tokens) size() (bytes int) {
	for _, t := range ts {
		bytes += len(t.Data)
	}

	return bytes
}

// depthChange says whether a token opens or closes brackets within a statement.
func depthChange(t css.Token) int {
	switch t.TokenType {
	case css.FunctionToken, css.LeftParenthesisToken, css.LeftBracketToken:
		return 1
	case css.RightParenthesisToken, css.RightBracketToken:
		return -1
	default:
		return 0
	}
}

func isSign(t css.Token, signs string) bool {
	return len(t.Data) == 1 && strings.Contains(signs, string(t.Data))
}

// A rule is a block of declarations under one selector.
type rule struct {
	selector
	*block
	place
}

// A place is what the at-rules around a rule say about it.
type place struct {
	conditional bool // it holds only on some screens, or in some browsers
	layered     bool
}

// A sheet collects the rules of a page that say something about its text.
type sheet struct {
	rules     []rule
	variables map[string]string // unknownColour for one that has several values
	effort    *effort
}

// add reads a style sheet for some media, or for all if that is "".
func (s *sheet) add(source, media string, outer place) {
	if at, applies := outer.within("@media", media); applies {
		s.readBlock(css.NewLexer(parse.NewInputString(source)), nil, at, 0)
	}
}

// inline reads the declarations of a style attribute.
func (s *sheet) inline(source string) *block {
	apart := sheet{variables: s.variables, effort: s.effort} // braces, as in "width: {{ w }}", must add no rule to the page

	return apart.readBlock(css.NewLexer(parse.NewInputString(source)), nil, place{}, 0)
}

// within returns the place inside an at-rule, and whether its rules can apply to text on a screen.
func (p place) within(keyword, condition string) (_ place, applies bool) {
	condition = strings.TrimPrefix(strings.ToLower(condition), "only ")

	switch keyword {
	case "@layer":
		p.layered = true
	case "@media":
		p.conditional = p.conditional || !slices.Contains([]string{"", "all", "screen"}, condition)
	case "@supports", "@container", "@scope":
		p.conditional = true
	default: // such as @keyframes
		return p, false
	}

	onlyInPrint := strings.HasPrefix(condition+" ", "print ") && !strings.Contains(condition, ",")

	return p, keyword != "@media" || !onlyInPrint
}

// readBlock reads up to the end of a block whose declarations are for some selectors, and returns those declarations.
func (s *sheet) readBlock(lexer *css.Lexer, selectors []tokens, at place, depth int) *block {
	declared := &block{}
	start := len(s.rules)

	for {
		statement, end := s.readStatement(lexer)
		if end == css.LeftBraceToken {
			s.readNested(lexer, statement, selectors, at, depth+1)

			continue
		}

		s.declare(declared, statement.String())
		closes := end == css.RightBraceToken && depth > 0 // a stray brace does not end the sheet
		if closes || end == css.ErrorToken {
			break
		}
	}

	var own []rule
	for _, source := range selectors {
		if *declared == (block{}) || !s.effort.spend(selectorCost+source.size()*tokenCost) {
			break
		}
		if compiled, ok := compile(source); ok {
			own = append(own, rule{compiled, declared, at})
		}
	}
	s.rules = slices.Insert(s.rules, start, own...) // of two rules with the same weight, the nested one wins

	return declared
}

// readNested reads the block that follows a selector or an at-rule.
func (s *sheet) readNested(lexer *css.Lexer, head tokens, parents []tokens, at place, depth int) {
	switch {
	case depth > maxBlocks:
		s.effort.spend(maxComparisons + 1)
	case len(head) > 0 && head[0].TokenType == css.AtKeywordToken:
		inner, applies := at.within(strings.ToLower(string(head[0].Data)), head[1:].String())
		known := len(s.rules)
		s.readBlock(lexer, parents, inner, depth)
		if !applies {
			s.rules = s.rules[:known]
		}
	default:
		s.readBlock(lexer, s.selectorsIn(head, parents), at, depth)
	}
}

// readStatement reads up to a semicolon or a brace, and returns that too. It returns css.ErrorToken at the end.
func (s *sheet) readStatement(lexer *css.Lexer) (statement tokens, end css.TokenType) {
	for depth := 0; s.effort.spend(tokenCost); {
		kind, data := lexer.Next()

		switch kind {
		case css.ErrorToken, css.LeftBraceToken, css.RightBraceToken:
			return statement, kind
		case css.CommentToken, css.CDOToken, css.CDCToken:
			continue
		case css.SemicolonToken:
			if depth <= 0 {
				return statement, kind
			}
		case css.WhitespaceToken:
			if len(statement) == 0 {
				continue
			}
		default:
		}

		t := css.Token{TokenType: kind, Data: data}
		depth += depthChange(t)
		statement = append(statement, t)
	}

	return nil, css.ErrorToken
}

// What selectorsIn adds to a selector: "& ", ":is(" and ")".
var (
	withinParent = tokens{{TokenType: css.DelimToken, Data: []byte("&")}, {TokenType: css.WhitespaceToken, Data: []byte(" ")}}
	isOpening    = tokens{{TokenType: css.ColonToken, Data: []byte(":")}, {TokenType: css.FunctionToken, Data: []byte("is(")}}
	isClosing    = tokens{{TokenType: css.RightParenthesisToken, Data: []byte(")")}}
)

// selectorsIn divides a list of selectors. Those of a nested rule are written out for each of its parents.
func (s *sheet) selectorsIn(list tokens, parents []tokens) (selectors []tokens) {
	written := divide(list, func(t css.Token) bool { return t.TokenType == css.CommaToken })
	for i := 1; i < len(written); i++ {
		written[i] = written[i][1:]
		for len(written[i]) > 0 && written[i][0].TokenType == css.WhitespaceToken {
			written[i] = written[i][1:]
		}
	}
	if parents == nil {
		return written
	}

	isParent := func(t css.Token) bool { return isSign(t, "&") }
	for _, child := range written {
		if !slices.ContainsFunc(child, isParent) {
			child = slices.Concat(withinParent, child)
		}

		for _, parent := range parents {
			var whole tokens
			for i := range child {
				part := child[i : i+1]
				if isParent(child[i]) && i == 0 {
					part = parent
				} else if isParent(child[i]) { // ".a &" does not say whether .a is outside or within the parent's own parts
					part = slices.Concat(isOpening, parent, isClosing)
				}
				if !s.effort.spend((1 + len(part)) * tokenCost) {
					return nil
				}
				whole = append(whole, part...)
			}
			selectors = append(selectors, whole)
		}
	}

	return selectors
}

// divide cuts before each token outside brackets that begins a part. The first part may be empty.
func divide(ts tokens, begins func(css.Token) bool) (parts []tokens) {
	var start, depth int
	for i, t := range ts {
		if depth == 0 && begins(t) {
			parts = append(parts, ts[start:i])
			start = i
		}
		depth += depthChange(t)
	}

	return append(parts, ts[start:])
}

var importantFlag = lazy.Regexp(`!\s*important$`)

// declare adds a declaration to a block.
func (s *sheet) declare(b *block, declaration string) {
	property, value, _ := strings.Cut(strings.ToLower(declaration), ":")
	property = strings.TrimSpace(property)
	flag := importantFlag.FindString(value)
	value = strings.TrimSpace(strings.TrimSuffix(value, flag))

	switch known, isKnown := s.variables[property]; {
	case value == "":
	case isKnown && known != value:
		s.variables[property] = unknownColour
	case strings.HasPrefix(property, "--"):
		s.variables[property] = value
	case flag != "":
		b.important = effectOf(property, value).over(b.important)
	default:
		b.normal = effectOf(property, value).over(b.normal)
	}
}
