package documents

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"github.com/JohannesKaufmann/html-to-markdown/v2/converter"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/base"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/commonmark"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Limits of a document in HTML.
const (
	maxTags       = 200_000
	maxAttributes = 1_000_000
	maxNesting    = 12 // of lists, quotes and tables, each of which copies all that it has
)

// readHTML also takes a page that is the source of a site.
func (r *reading) readHTML(source string, isXML bool) error {
	title, size := records.FrontMatter(source)
	r.checkFrontMatter(source[:size])

	body := source[size:]
	if size > 0 {
		body = r.withoutBlockComments(body)
	}

	text, err := r.fromHTML(body, isXML || strings.HasPrefix(strings.TrimSpace(source), "<?xml"))
	if err != nil {
		return err
	}

	var ignored reading // what looks like a comment now is text that the page shows

	// The parser has dropped those of HTML. A NUL, which no text has, keeps the ones that were escaped.
	published, prose := ignored.withoutComments(strings.ReplaceAll(text, "<!--", "<\x00!--"))
	published = strings.ReplaceAll(published, "\x00", "")
	r.reportTemplates(strings.Join(serverInclude.FindAllString(source, maxExamples+1), "\n"), prose)

	r.text = text
	if size > 0 {
		r.text = published
	} else if found := templateComment.FindString(text); found != "" && published != text {
		r.miss(notFilledIn, found)
	}
	if title != "" && text != "" {
		r.text = "# " + title + "\n\n" + r.text
	}

	return nil
}

var (
	serverInclude   = lazy.Regexp(`<!--\s*#include.*`)
	blockComment    = lazy.Regexp(`(?s)\{%-?\s*comment\b.*?(endcomment\s*-?%\}|$)|\{\{-?\s*/\*.*?(\*/\s*-?\}\}|$)`)
	templateComment = lazy.Regexp(`\{(#|%|\{-?\s*/\*).*`)
)

// withoutBlockComments removes the comments of a template before they are parsed, since they may have tags in them.
func (r *reading) withoutBlockComments(source string) string {
	return blockComment.ReplaceAllStringFunc(source, func(comment string) string {
		if !strings.HasSuffix(comment, "}") {
			r.miss("a comment has no end, so all that follows it was left out", comment)
		}

		return ""
	})
}

// fromHTML returns the text of a page without its navigation, and of one with a main element only that.
func (r *reading) fromHTML(source string, isXML bool) (string, error) {
	page, err := r.parseHTML(source, isXML)
	if err != nil {
		return "", err
	}

	title := ""
	if n := dom.FindFirstNode(page, func(n *html.Node) bool { return named("title")(n) && n.Namespace == "" }); n != nil {
		title = strings.Join(strings.Fields(dom.CollectText(n)), " ")
	}

	styles := cascadeOf(page, r)
	hidden := styles.hiddenTexts(page)
	hasScript := dom.ContainsNode(page, named("script"))
	removeAll(page, isNoContent)
	removeNavigation(page, r)

	page = contentOf(page, styles, r)
	nameByRoles(page)
	if err := checkSize(page); err != nil {
		return "", err
	}

	reportHidden(page, hidden, r)
	reportEmptyBoxes(page, styles, r)

	spellOut(page, styles, r)
	styles.apply(page, r)
	separate(page)
	separateByStyles(page, styles, r)
	joinTexts(page)
	escape(page)

	hasTitle := slices.ContainsFunc(outermost(page, named("h1")), hasText)
	text, err := r.convert(page)

	const placeholder = 20 // bytes, as in "Loading..."
	if hasScript && len(text) < placeholder {
		r.miss("it may get its text from a script, which was not run; save it from a browser", text)
	}
	if err != nil || strings.TrimSpace(text) == "" {
		return "", err
	}
	if title != "" && !hasTitle {
		text = "# " + title + "\n\n" + text
	}

	return text + "\n", nil
}

func (r *reading) convert(page *html.Node) (string, error) {
	// The converter's own escapes would put many backslashes into what a model reads, and take quadratic time.
	c := converter.NewConverter(converter.WithEscapeMode(converter.EscapeModeDisabled),
		converter.WithPlugins(base.NewBasePlugin(), commonmark.NewCommonmarkPlugin(
			commonmark.WithListEndComment(false), commonmark.WithLinkEmptyHrefBehavior(commonmark.LinkBehaviorSkip))))
	c.Register.RendererFor("table", converter.TagTypeBlock, r.tables.render, converter.PriorityEarly)

	markdown, err := c.ConvertNode(page)

	return entities.Replace(string(markdown)), cmp.Or(err, r.tables.err)
}

// tagsByRole has the roles with which other elements make a table.
var tagsByRole = map[string]string{"row": "tr", "cell": "td", "gridcell": "td", "columnheader": "th", "rowheader": "th"}

// nameByRoles makes a table of elements that say that they are one, if all of its text is in its cells.
func nameByRoles(page *html.Node) {
	isTable := func(n *html.Node) bool { return attribute(n, "role") == "table" || attribute(n, "role") == "grid" }
	isPart := func(n *html.Node) bool { return tagsByRole[attribute(n, "role")] != "" }
	letters := func(n *html.Node) (count int) {
		for word := range strings.FieldsSeq(dom.CollectText(n)) {
			count += len(word)
		}

		return count
	}

	for _, table := range outermost(page, isTable) {
		parts := outermost(table, func(n *html.Node) bool { return attribute(n, "role") == "row" })
		outside := letters(table)
		for _, row := range parts {
			for _, cell := range outermost(row, isPart) {
				parts = append(parts, cell)
				outside -= letters(cell)
			}
		}
		if outside > 0 {
			continue
		}

		table.Data = "table"
		for _, n := range parts {
			n.Data = tagsByRole[attribute(n, "role")]
			for _, span := range []string{"colspan", "rowspan"} {
				n.Attr = append(n.Attr, html.Attribute{Key: span, Val: attribute(n, "aria-"+span)})
			}
		}
	}
}

var (
	// blockMark matches what begins a heading or a block of code in Markdown.
	blockMark = lazy.Regexp("^(\\s*)(#+\\s|~~~|```)")
	// entities undoes what the converter escapes for a browser. Models and the console read a page as it stands.
	entities = strings.NewReplacer("&lt;", "<", "&gt;", ">")
)

// separate keeps apart what the converter would run together, such as a question and its answer.
func separate(page *html.Node) {
	for _, pre := range outermost(page, named("pre")) { // in it, the converter begins a line only for a div or a br
		for _, n := range dom.FindAllNodes(pre, named("td", "th", "tr", "p", "li")) {
			if !named("td", "th")(n) {
				n.Data = "div"
			} else if n.NextSibling != nil {
				n.AppendChild(textNode(" "))
			}
		}
	}

	for _, n := range dom.FindAllNodes(page, named("summary", "dt", "dd", "legend", "button", "label", "ol", "table", "center")) {
		switch n.Data {
		case "button", "label":
			pad(n)
		case "center":
			n.Data = "div"
		case "ol":
			numberItems(n)
		case "table":
			unwrapLayout(n)
		default:
			n.Data = "p"
		}
	}
}

// escape escapes the marks with which a paragraph would become a heading or a block of code.
func escape(n *html.Node) {
	if named("pre", "code", "td", "th")(n) { // in code, a backslash would be part of the code
		return
	}
	if n.Type == html.TextNode && blockMark.MatchString(n.Data) && beginsLine(n) {
		n.Data = blockMark.ReplaceAllString(n.Data, `$1\$2`)
	}
	for child := range n.ChildNodes() {
		escape(child)
	}
}

// beginsLine reports whether a node is the first that the converter writes on a line.
func beginsLine(n *html.Node) bool {
	for prev := n.PrevSibling; prev != nil; prev = prev.PrevSibling {
		blank := prev.Type == html.TextNode && strings.TrimSpace(prev.Data) == ""
		if !blank && prev.Type != html.CommentNode && (!unmarked(prev) || prev.FirstChild != nil) {
			return named("br")(prev) || dom.NameIsBlockNode(dom.NodeName(prev))
		}
	}
	if unmarked(n.Parent) {
		return beginsLine(n.Parent)
	}
	parent := dom.NodeName(n.Parent)
	return parent == "body" || dom.NameIsBlockNode(parent) && !dom.NameIsHeading(parent)
}

// unmarked reports whether an element leaves no mark of its own in Markdown.
func unmarked(n *html.Node) bool { return named("span", "font", "u", "small")(n) }

// checkSize refuses a page that would take the converter long.
func checkSize(page *html.Node) error {
	size := len(dom.CollectText(page))
	for n := range page.Descendants() {
		size += len(attribute(n, "href")) + len(attribute(n, "title")) // a link that is left open is repeated
	}

	switch {
	case size > maxText:
		return errTooMuchText
	case nesting(page) > maxNesting:
		return fmt.Errorf("its lists, quotes or tables are nested more than %d deep; flatten them", maxNesting)
	}

	return nil
}

func nesting(n *html.Node) (deepest int) {
	for child := range n.ChildNodes() {
		deepest = max(deepest, nesting(child))
	}
	if named("ul", "ol", "blockquote", "table")(n) {
		deepest++
	}
	return deepest
}

func isNoContent(n *html.Node) bool {
	if named("template")(n) {
		return attribute(n, "shadowrootmode") == ""
	}

	return named("head", "script", "noscript", "noframes", "noembed", "style", "link", "meta")(n)
}

// removeNavigation keeps an element whose end tag is missing, so that it has the page's content in it.
func removeNavigation(page *html.Node, r *reading) {
	hadText := hasText(page)
	for _, n := range outermost(page, func(n *html.Node) bool { return named("nav")(n) || attribute(n, "role") == "navigation" }) {
		if !dom.ContainsNode(n, named("main", "article")) {
			dom.RemoveNode(n)
		}
	}

	if hadText && !hasText(page) {
		r.miss("all of its text is in its navigation, which is left out", "")
	}
}
