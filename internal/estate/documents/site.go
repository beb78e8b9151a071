package documents

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// This file reads the sources of site generators, such as Hugo, Jekyll, MkDocs and Docusaurus. It runs none of their
// templates: it leaves out what a site would not publish, and reports what a site would add.

var (
	restrictingKey = lazy.Regexp(`(?im)^((hidden|unlisted|private|headless|\s+draft)\s*[:=]\s*true|(publish|expiry)_?date\s*[:=]).*`)
	hiddenElement  = lazy.Regexp(`<\w+[^<>]*(\shidden(\s+[\w:-]+)*\s*(=|/?>)|display\W+none).*|%%(?s:.*?)%%|\{\s*//.*`) // or a comment of Obsidian or MDX
	hiddenColumn   = lazy.Regexp(`<th\b[^<>]*\sdata-hidden\b[^<>]*>?[^<>]*`)                                            // of GitBook
	preamble       = lazy.Regexp(`(?s)^\s*(<!--.*?-->\s*)*`)                                                            // such as a licence above the front matter
	keyComment     = lazy.Regexp(`(?m)^#.*\n`)
)

// withoutPreamble returns a source from its front matter on, if it has one.
func withoutPreamble(source string) string {
	rest := source[len(preamble.FindString(source)):]
	if _, size := records.FrontMatter(rest); size > 0 {
		return rest
	}

	return source
}

func (r *reading) checkFrontMatter(front string) {
	if key := restrictingKey.FindString(front); key != "" {
		r.miss("its front matter may keep it off the site, and the agent reads it", key)
	}
}

// readMarkdown returns a document without its comments.
func (r *reading) readMarkdown(source string, isMDX bool) {
	_, size := records.FrontMatter(source)
	r.checkFrontMatter(source[:size])

	text, prose := r.withoutComments(source[size:])
	front := keyComment.ReplaceAllString(source[:size], "")
	r.text = front + text

	if _, comment, found := strings.Cut(front, " # "); found { // it may be within a value
		r.miss("its front matter may have a comment, which the agent reads; put that at the start of a line", comment)
	}

	r.reportTemplates(source, source[:size]+prose)
	for _, found := range hiddenElement.FindAllString(prose, maxExamples+1) {
		r.miss(hiddenText, found)
	}
	r.reportRules(styleSheetsIn(prose)...)
	if isMDX {
		for _, found := range mdxValue.FindAllString(prose, maxExamples+1) {
			r.miss(notFilledIn, found)
		}
	}
	if hasUndescribedPicture(prose) {
		r.note(Pictures)
	}
}

var styleSheet = lazy.Regexp(`(?is)<style\b[^<>]*>(.*?)</style>`)

func styleSheetsIn(prose string) (sources []string) {
	for _, m := range styleSheet.FindAllStringSubmatch(prose, -1) {
		sources = append(sources, m[1])
	}

	return sources
}

var (
	// opening matches what begins code, a comment or a table in HTML, and an escaped character that therefore does not.
	opening = lazy.Regexp("(?i)\\\\[`<{\\\\]|`+|~~~+|<!--|<table[\\s>]|" +
		`\{\{?-?\s*/\*|\{#-?(\s|\w+:?\s+\w+\s)|\{#[^{}\n]*#\}|\{%-?\s*raw\b|\{%-?\s*(comment\b|#)|\{\{[<%]\s*comment\s*[>%]|\{::comment|\[[^\[\]\n]{0,20}\]:[ \t]*(#|<>)[ \t]*["'(]`)
	// closings has the end of each kind of comment, by a pattern for its opening.
	closings = []struct{ opening, closing *lazy.Pattern }{
		{lazy.Regexp(`^<!`), lazy.Regexp(`-->`)},
		{lazy.Regexp(`^\[`), lazy.Regexp(`(?m)["')][.,;!]?[ \t]*$|\n$`)},
		{lazy.Regexp(`\*$`), lazy.Regexp(`\*/\s*-?\}\}?`)},
		{lazy.Regexp(`^\{#`), lazy.Regexp(`#\}`)},
		{lazy.Regexp(`#$`), lazy.Regexp(`%\}`)},
		{lazy.Regexp(`^\{`), lazy.Regexp(`(end|/\s*)comment\s*-?[>%]?\}\}?|\{:/\}`)},
	}
	// lineStart matches what can stand before a fence in a list or a quote.
	lineStart = lazy.Regexp(`^([\s>]|[-*+:] |\d+[.)] )*$`)
	ticks     = lazy.Regexp("`+|\n\\s*(\n|<!--|[-*+#|] )")
)

// maxLookAround bounds the search for the start of a line and for the end of code within one, in bytes.
const maxLookAround = 400

// withoutComments returns Markdown without its comments, and the same without its code too. A full parser is of no use here,
// since each generator has its own rules for what is indented or within a tag.
func (r *reading) withoutComments(source string) (text, prose string) {
	var kept, words strings.Builder

	both := func(part string) {
		kept.WriteString(part)
		words.WriteString(part)
	}
	unclosed := map[*lazy.Pattern]bool{} // each is searched for in vain only once
	var tableEnd, rawUntil int

	for at := 0; ; {
		m := nextOpening(source, at)
		if m == nil {
			both(source[at:])

			return kept.String(), words.String()
		}

		both(source[at:m[0]])
		mark := source[m[0]:m[1]]
		before := source[max(m[0]-maxLookAround, 0):m[0]]
		before = before[strings.LastIndexByte(before, '\n')+1:]
		at = m[1]

		switch closing := closingOf(mark); {
		case strings.HasSuffix(mark, "raw"):
			if at > rawUntil {
				body, _, _ := strings.Cut(source[at:], "endraw")
				rawUntil = at + len(body)
			}
			both(mark)
		case mark[0] == '{' && at < rawUntil, mark[0] == '[' && !lineStart.MatchString(before): // the site shows it as it is
			both(mark)
		case mark[0] == '`' || mark[0] == '~':
			at += r.codeLength(before, mark, source[at:])
			kept.WriteString(source[m[0]:at])
		case mark[0] == '<' && closing == nil && m[0] >= tableEnd:
			tableEnd = m[0] + tableLength(source[m[0]:])
			if table := r.longTable(source[m[0]:tableEnd]); table != "" {
				mark = table
				at = tableEnd
			}
			both(mark)
		case strings.HasSuffix(mark, "#}"): // a whole comment
			r.checkComment(before, mark)
		case closing == nil || unclosed[closing]:
			both(mark)
		default:
			end := closing.FindStringIndex(source[at:])
			if end == nil {
				unclosed[closing] = true
				r.miss("a comment has no end, so the agent reads it", source[m[0]:])
				both(mark)

				continue
			}

			at += end[1]
			r.checkComment(before, source[m[0]:at])
		}
	}
}

func nextOpening(source string, at int) []int {
	m := opening.FindStringIndex(source[at:])
	if m == nil {
		return nil
	}

	return []int{at + m[0], at + m[1]}
}

func closingOf(mark string) *lazy.Pattern {
	for _, c := range closings {
		if c.opening.MatchString(mark) {
			return c.closing
		}
	}

	return nil
}

// checkComment reports a comment that a reader of the site may see after all.
func (r *reading) checkComment(before, comment string) {
	mayBeCode := strings.HasPrefix(before, "    ") || strings.HasPrefix(before, "\t")
	mayBeProse := strings.TrimSpace(before) != "" && strings.Contains(comment, "\n\n")
	endsInProse := comment[0] == '[' && !strings.ContainsAny(comment[len(strings.TrimRight(comment, " \t"))-1:], `"')`)
	if mayBeCode || mayBeProse || endsInProse {
		r.miss("what looks like a comment was left out; if it is an example, put it between backticks", comment)
	}
}

// codeLength returns how many bytes after a run of backticks or tildes belong to the code that it opens.
func (r *reading) codeLength(before, mark, rest string) int {
	near := rest[:min(len(rest), maxLookAround)]
	info, _, _ := strings.Cut(near, "\n")
	isFence := len(mark) >= 3 && !strings.Contains(info, mark[:1]) && lineStart.MatchString(before)

	if isFence {
		isQuoted := strings.Contains(before, ">")
		size := 0
		for line := range strings.Lines(rest) {
			if isQuoted && size > 0 && !strings.HasPrefix(strings.TrimSpace(line), ">") { // the code ends with its quote
				return size
			}

			size += len(line)
			if fence := strings.Trim(line, " \t>\n"); strings.HasPrefix(fence, mark) && strings.Trim(fence, mark[:1]) == "" {
				return size
			}
		}
		r.miss("a block of code has no end, so comments after it were kept", mark+rest)

		return size
	}

	for size := 0; ; {
		m := ticks.FindStringIndex(near[size:])
		if m == nil || near[size+m[0]] == '\n' {
			return 0
		}

		size += m[1]
		if near[size-(m[1]-m[0]):size] == mark {
			return size
		}
	}
}

var (
	tableClosing = lazy.Regexp(`(?i)</table>`)
	// notOnlyHTML matches what the reader of HTML would spoil: code, templates, components and an inner table.
	notOnlyHTML = lazy.Regexp("(?s)```|`[^`<>]*<[^`<>]*>`|\\{[{%/#]|=\\{|<[A-Z][a-z]|<[\\w.+-]+[@:]|.<table")
)

// tableLength returns the length of the table with which a text begins, or of the text if the table has no end.
func tableLength(text string) int {
	if m := tableClosing.FindStringIndex(text); m != nil {
		return m[1]
	}

	return len(text)
}

// longTable returns a table in HTML as Markdown, whose header can be repeated when it is cut. It returns "" if the table is
// to stay as it is written.
func (r *reading) longTable(table string) string {
	const long = 1000 // bytes

	for _, column := range hiddenColumn.FindAllString(table, -1) {
		if strings.Contains(column, "data-card-") { // it has each card's address or picture
			r.note(Markup)
		} else {
			r.miss(hiddenText, column)
		}
	}

	isClosed := strings.HasSuffix(strings.ToLower(table), "</table>")
	if !isClosed || len(table) < long && !strings.Contains(table, "span=") {
		return ""
	}

	if !notOnlyHTML.MatchString(table) && strings.LastIndex(table, "<!--") <= strings.LastIndex(table, "-->") { // its end is in no comment
		if text, err := r.fromHTML(table, false); err == nil {
			return "\n" + text
		}
	}
	r.miss("a table stays in HTML, and its rows may be parted from their header; write it in Markdown", "")

	return ""
}

const notFilledIn = "what the site's generator includes or fills in was not read; sync the built site instead"

var (
	// include matches what brings in a file, even within code or in the shape of a comment.
	include = lazy.Regexp(`(?im)(--?8<-|<!--\s*[#@]?include\b|\[!(include|code)|\{(literal)?include\}|\{(%-?|\{\s*#|\{[<%])\s*(include|readfile)|` +
		`^[ \t]*(\{[!*] *[\w.>]|<<< *[@.]|!\[\[|::: \w+\.\w|:::(code |include)|!include|import .*(\.mdx?|raw-loader.*)["'])).*`)
	// tag matches one of Liquid, Jinja or Markdoc, or a shortcode of Hugo, with the sign of an end tag and its name.
	tag       = lazy.Regexp(`(?:\{%-?|\{\{[<%])\s*(end|/)?\s*([\w./-]+)[^\n}]{0,80}\}*`)
	variable  = lazy.Regexp(`(?:^|[^=$])(\{\{-?\s*[\w.$][^\n{}]*\}\}|<\?php.*|<%=.*|<[A-Z][a-z][\w.]*(?:\s[^<>]*)?/>)`)
	mdxValue  = lazy.Regexp(`(?:^|[^=$\\{\w/])\{[A-Za-z_][\w.]*\}`)
	branching = []string{"if", "ifversion", "unless", "case", "for", "capture"}
	// wordless matches the start of a tag or a component that stands for an address, a picture or layout.
	wordless = lazy.Regexp(`(?i)^\W+([\w./-]*(figure|img|image|icon|video|youtube|vimeo|toc)|(rel|x|page-)?ref|link|post_url|embed url|assign|DocCardList)[^\w.-]`)
	// filledAddress matches a link or a picture whose address begins with a tag or a variable. "[^1]:" begins a footnote.
	filledAddress = lazy.Regexp(`(?m)(\]\(\s*|\b(?:href|src)=["']?|^\[[^\]\n^]+\]: *)(\{\{[^{}\n]*\}\}|\{%[^{}\n]*%\})`)
)

// reportTemplates reports the places where a site would show other text than its source has. A pair of tags that only
// wraps text, such as a hint, is no such place. Markup without text gets a note.
func (r *reading) reportTemplates(source, prose string) {
	for _, found := range include.FindAllString(source, maxExamples+1) {
		if m := tag.FindStringIndex(found); m != nil && m[0] == 0 { // as it is found again below, so that it counts once
			found = found[:m[1]]
		}
		r.miss(notFilledIn, found)
	}

	if filledAddress.MatchString(prose) {
		r.note(Markup)
		prose = filledAddress.ReplaceAllString(prose, "$1")
	}

	tags := tag.FindAllStringSubmatch(prose, maxTags)
	paired := map[string]bool{}
	for _, m := range tags {
		paired[m[2]] = paired[m[2]] || m[1] != ""
	}

	for _, m := range tags {
		switch {
		case slices.Contains(branching, m[2]) && m[1] == "":
			r.miss(notFilledIn, m[0])
		case paired[m[2]]:
		case wordless.MatchString(m[0]):
			r.note(Markup)
		default:
			r.miss(notFilledIn, m[0])
		}
	}

	for _, m := range variable.FindAllStringSubmatch(prose, -1) {
		isComponent := strings.HasSuffix(m[1], "/>")
		if !isComponent || !wordless.MatchString(m[1]) {
			r.miss(notFilledIn, m[1])
		} else {
			r.note(Markup)
		}
	}
}
