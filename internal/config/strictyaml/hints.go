package strictyaml

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml/token"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// lookalike is a character that looks like a space or like nothing, and is a
// letter to YAML. Text copied from web pages and word processors has them.
type lookalike struct {
	Problem
	structural bool // it stands where YAML expects a space
}

var lookalikeNames = map[rune]string{'\u00a0': "a no-break space", '\u202f': "a narrow no-break space", '\u200b': "a zero-width space", '\ufeff': "a byte order mark"}

func isLookalike(r rune) bool {
	return r > unicode.MaxASCII && (unicode.IsSpace(r) || r == '\u200b' || r == '\u2060' || r == '\ufeff')
}

// findLookalikes returns the first lookalike of each line.
func findLookalikes(source, doc string) (found []lookalike) {
	number := 0
	for line := range strings.Lines(doc) {
		number++
		i := strings.IndexFunc(line, isLookalike)
		if i < 0 || len(found) == maxProblems {
			continue
		}
		r, _ := utf8.DecodeRuneInString(line[i:])
		before := strings.TrimLeft(line[:i], " -")
		found = append(found, lookalike{Problem{
			Source: source, Line: number, Column: utf8.RuneCountInString(line[:i]) + 1,
			Message: fmt.Sprintf("there is %s (%U) here, which YAML takes for a letter", cmp.Or(lookalikeNames[r], "an invisible character"), r),
			Fix:     "replace it with a plain space, or remove it",
		}, before == "" || strings.HasSuffix(before, ":") && !strings.Contains(before, " ")})
	}
	return found
}

// likelyCauses returns the lookalikes that may explain the problems. By
// themselves they are legal, as in a prompt.
func (r *ProblemReport) likelyCauses() (causes Problems) {
	for _, l := range r.lookalikes {
		if l.structural || slices.ContainsFunc(r.problems, func(p Problem) bool { return p.Line == l.Line }) {
			causes = append(causes, l.Problem)
		}
	}
	return causes
}

const quoteFix = `put the whole text in quotes, or write | after the key and the text indented below it`

// needsQuotes matches a line whose unquoted value has a colon, or begins with a character that YAML reserves.
var needsQuotes = lazy.Regexp(`^[ -]*[\w-]+: +([^"'{\[&|>#\s][^#]*:(\s|$)|[@%*` + "`" + `]|(".*"|'.*'|\[[^\]]*\]) *\pL)`)

// The scanner drops a tab between two unquoted words. After a tab within double quotes, it skips what follows the closing quote.
var (
	innerTab  = lazy.Regexp(`\S *\t[ \t]*\S`)
	quotedTab = lazy.Regexp(`^[^"]*("(\\.|[^"\\])*"[^"]*)*"(\\.|[^"\\])*\t.*"`)
)

const tabFix = `replace the tab with a space, or write \t for it within double quotes`

// withBetterFix improves the fix of a syntax error if its line shows a common mistake.
func withBetterFix(p Problem, doc string) Problem {
	switch lines := strings.SplitN(doc, "\n", p.Line+1); {
	case p.Line < 1 || p.Line > len(lines):
	case strings.HasPrefix(lines[p.Line-1], "```"):
		p.Fix = "remove the lines of the Markdown code fence"
	case needsQuotes.MatchString(lines[p.Line-1]):
		p.Fix = quoteFix
	case quotedTab.MatchString(lines[p.Line-1]):
		p.Fix = tabFix
	}
	return p
}

// plainTypes are the types of unquoted scalars. Not only strings lose a tab: "1<TAB>2" is read as 12.
var plainTypes = []token.Type{
	token.StringType, token.IntegerType, token.FloatType, token.OctetIntegerType, token.HexIntegerType, token.BinaryIntegerType,
	token.BoolType, token.NullType, token.InfinityType, token.NanType,
}

// warnOfPlainText warns of unquoted text that YAML reads otherwise than people do.
func warnOfPlainText(report *ProblemReport, tokens token.Tokens) {
	for _, tk := range tokens {
		if !slices.Contains(plainTypes, tk.Type) || tk.PreviousType() == token.LiteralType || tk.PreviousType() == token.FoldedType {
			continue
		}
		first, _ := utf8.DecodeRuneInString(tk.Value)
		last, _ := utf8.DecodeLastRuneInString(tk.Value)
		if strings.ContainsRune("“„‘", first) && strings.ContainsRune("”“’", last) {
			report.warn(problemAt(tk, "these curly quotes are part of the text", `write straight ones: "`))
		}
		if strings.Contains(tk.Origin, "\t") && innerTab.MatchString(tk.Origin) {
			report.warn(problemAt(tk, "a tab within this text is dropped", tabFix))
		}
		if c := tk.Next; tk.NextType() == token.CommentType && c.Position.Line == tk.Position.Line && strings.Contains(tk.Value, " ") && c.Value != "" && c.Value[0] != ' ' {
			report.warn(problemAt(c, Quote("#"+c.Value)+" is a comment, and not part of the text before it", quoteFix))
		}
	}
}
