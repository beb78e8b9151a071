package forgetext

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxMarks bounds the marks for which the parser can need quadratic time.
const maxMarks = 5000

// Parts of addresses. GitHub can take the @eve in a/@eve for a mention, so an address is kept only where it surely is a link.
const (
	path      = `(?:[\w./@%+=?&#:-]|\([\w.-]*\))*`
	bare      = `(?:(?:^|[ \t(*<"'])(?i:https?)://|(?:^|[ \t(*])www\.)`
	host      = `[a-zA-Z0-9][a-zA-Z0-9.:-]*[/?#]`
	label     = "(?:^| )\\[[\\pL\\pN ./@_`-]*\\]"
	bracketed = `\[[^\[\]\\<]*\]|\[(?s:.*?)(?:\n[ \t\r]*\n|\z)` // no link begins there; in doubt it ends with the paragraph
)

var (
	marks     = lazy.Regexp("[\\[<>`]|[*_]+|[-+.)][ \t]")
	addresses = lazy.Regexp(`(?m)` + label + `\((` + path + `)\)|` + bare + `(` + host + path + `)|` + bracketed)

	// The forges' dialects differ from CommonMark, and from each other, in where code begins and ends: after a lone carriage return,
	// in tables, footnotes, definition lists, a heading's attributes and rare HTML, and where an address can swallow a backtick.
	loneReturn   = lazy.Regexp(`\r[^\n]`)
	tableRule    = lazy.Regexp(`(?m)^[ \t>:|-]*(?:-[ \t:]*\||\|[ \t:]*-)`)
	dialectBlock = lazy.Regexp(`(?m)\[\^.*\]:|^[ \t>]*:[ \t]|\x60.*".*\}[ \t\r#]*$|` +
		`^[ \t>*+\d.)-]*<(?:\?|![-\[a-z])|(?i)</?(?:textarea|search|source|meta)\b`)
	rareHTML    = lazy.Regexp(`<[!?]`)
	tickInHTML  = lazy.Regexp("(?s)<\\?.*`.*\\?>|<!--.*`.*-->|<!\\[.*`.*\\]\\]>|<![a-zA-Z][^>]*`")
	tickInLink  = lazy.Regexp("(?:://|www\\.)\\S*`")
	tickInEmail = lazy.Regexp("[a-zA-Z0-9][!#-'*+./-9=?A-~-]*`[!#-'*+./-9=?A-~-]*@[\\w-]+\\.")
)

func hasTooManyMarks(comment string) bool {
	return len(marks.FindAllStringIndex(comment, maxMarks)) == maxMarks
}

// verbatim reports for each byte of a comment whether it is in a link's address, a fenced block or inline code on every forge.
// What is in doubt is prose. So is indented code, whose lines a bot would take for commands.
func verbatim(comment string) (kept []bool) {
	kept = make([]bool, len(comment))
	if loneReturn.MatchString(comment) || hasTooManyMarks(comment) {
		return kept
	}
	set := func(to bool, segments ...text.Segment) {
		for _, s := range segments {
			for i := s.Start; i < s.Stop; i++ {
				kept[i] = to
			}
		}
	}

	fenced, inline, html := parse(comment)
	prose := []byte(comment)
	for _, s := range append(fenced, inline...) {
		firstLine, _, _ := strings.Cut(comment[s.Start:s.Stop], "\n") // a further line of inline code may begin a block
		copy(prose[s.Start:], strings.Repeat(" ", len(firstLine)))
	}
	if dialectBlock.Match(prose) {
		return kept
	}

	sure := firstDoubt(comment, prose, inline)
	for _, m := range addresses.FindAllSubmatchIndex(prose[:sure], -1) {
		for i := max(m[2], m[4]); i < max(m[3], m[5]); i++ {
			// Gitea links fewer addresses, and in the others markup can begin a word.
			beginsWord := prose[i-1] == '_' || prose[i-1] == '('
			kept[i] = prose[i-1] == '/' || prose[i-1] == '=' || (prose[i] != '@' && !beginsWord)
		}
	}
	set(false, html...) // an address is no link there
	set(true, fenced...)
	set(true, slices.DeleteFunc(inline, func(s text.Segment) bool { return s.Start >= sure })...)

	return kept
}

// firstDoubt returns the offset from which a forge may pair backticks differently. prose is the comment with its code blanked.
func firstDoubt(comment string, prose []byte, inline []text.Segment) int {
	doubt := len(comment)
	for _, m := range [][]int{tickInLink.FindIndex(prose), tickInEmail.FindStringIndex(comment)} {
		if m != nil {
			doubt = min(doubt, m[0])
		}
	}
	if m := rareHTML.FindIndex(prose); m != nil && tickInHTML.MatchString(comment[m[0]:]) {
		doubt = min(doubt, m[0])
	}

	hasTable := tableRule.Match(prose)
	for _, s := range inline {
		if code := comment[s.Start:s.Stop]; strings.Contains(code, "\n") || (hasTable && strings.Contains(code, "|")) {
			return min(doubt, s.Start)
		}
	}

	return doubt
}

// parse returns where CommonMark has code and blocks of HTML.
func parse(comment string) (fenced, inline, html []text.Segment) {
	// A panic would stop each node that takes over the reply. What is not found as code is defused.
	defer func() { _ = recover() }()

	document := goldmark.DefaultParser().Parse(text.NewReader([]byte(comment)))
	_ = ast.Walk(document, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		switch {
		case !entering:
		case n.Kind() == ast.KindFencedCodeBlock:
			fenced = append(fenced, n.Lines().Sliced(0, n.Lines().Len())...)
		case n.Kind() == ast.KindHTMLBlock:
			html = append(append(html, n.Lines().Sliced(0, n.Lines().Len())...), n.(*ast.HTMLBlock).ClosureLine)
		case n.Kind() == ast.KindCodeSpan && n.HasChildren():
			inline = append(inline, text.NewSegment(n.FirstChild().(*ast.Text).Segment.Start, n.LastChild().(*ast.Text).Segment.Stop))
		}
		return ast.WalkContinue, nil
	})

	return fenced, inline, html
}
