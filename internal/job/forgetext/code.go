package forgetext

import (
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"
)

// maxMarks bounds the marks for which the parser can need quadratic time.
const maxMarks = 5000

var (
	marks      = regexp.MustCompile("[\\[<>`]|[*_]+|[-+.)][ \t]")
	webAddress = regexp.MustCompile(`(?i)(?:^|[\s(<])https?://[a-z0-9][a-z0-9.:-]*/[\w./@%+=?&#:-]*`)

	// The forges' dialects differ from CommonMark, and from each other, in where code begins and ends: after a lone carriage return,
	// in tables, footnotes, definition lists and rare HTML, and where a link can swallow a backtick.
	loneReturn   = regexp.MustCompile(`\r[^\n]`)
	tableRule    = regexp.MustCompile(`(?m)^[ \t>:|-]*(?:-[ \t:]*\||\|[ \t:]*-)`)
	dialectBlock = regexp.MustCompile(`(?im)\[\^.*\]:|^[ \t>]*:[ \t]|<[!?]|</?(?:textarea|search|source|meta)\b`)
	gluedTick    = regexp.MustCompile("[A-Za-z0-9]\\S*`")
)

// verbatim reports for each byte of a comment whether it is in a web address, a fenced block or inline code on every forge.
// What is in doubt is prose. So is indented code, whose lines a bot would take for commands.
func verbatim(comment string) (kept []bool) {
	kept = make([]bool, len(comment))
	set := func(to bool, segments ...text.Segment) {
		for _, s := range segments {
			for i := s.Start; i < s.Stop; i++ {
				kept[i] = to
			}
		}
	}
	for _, m := range webAddress.FindAllStringIndex(comment, -1) {
		set(true, text.NewSegment(m[0], m[1]))
	}

	fenced, inline, html := parse(comment)
	set(false, html...) // an address is no link there
	prose := []byte(comment)
	for _, s := range append(fenced, inline...) {
		firstLine, _, _ := strings.Cut(comment[s.Start:s.Stop], "\n") // a further line of inline code may begin a block
		copy(prose[s.Start:], strings.Repeat(" ", len(firstLine)))
	}
	if dialectBlock.Match(prose) {
		return kept
	}
	set(true, fenced...)

	// If a forge pairs one backtick differently, it may do so with all that follow.
	glued := gluedTick.FindIndex(prose)
	hasTable := tableRule.Match(prose)
	for _, s := range inline {
		code := comment[s.Start:s.Stop]
		divided := strings.Contains(code, "\n") || (hasTable && strings.Contains(code, "|"))
		if divided || (glued != nil && glued[0] < s.Start) {
			break
		}
		set(true, s)
	}

	return kept
}

// parse returns where CommonMark has code and blocks of HTML. It finds nothing in a text that is unsafe to parse.
func parse(comment string) (fenced, inline, html []text.Segment) {
	defer func() { _ = recover() }() // a text that upsets the parser would stop each node that takes over the reply
	if loneReturn.MatchString(comment) || len(marks.FindAllStringIndex(comment, maxMarks)) == maxMarks {
		return nil, nil, nil
	}

	document := goldmark.DefaultParser().Parse(text.NewReader([]byte(comment)))
	_ = ast.Walk(document, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		switch {
		case !entering:
		case n.Kind() == ast.KindFencedCodeBlock:
			fenced = append(fenced, n.Lines().Sliced(0, n.Lines().Len())...)
		case n.Kind() == ast.KindHTMLBlock:
			html = append(html, n.Lines().Sliced(0, n.Lines().Len())...)
		case n.Kind() == ast.KindCodeSpan && n.HasChildren():
			inline = append(inline, text.NewSegment(n.FirstChild().(*ast.Text).Segment.Start, n.LastChild().(*ast.Text).Segment.Stop))
		}
		return ast.WalkContinue, nil
	})

	return fenced, inline, html
}
