package documents

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"github.com/JohannesKaufmann/html-to-markdown/v2/converter"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/base"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/commonmark"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/strikethrough"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/table"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/support/charsets"
)

// Limits of a document in HTML.
const (
	maxTags    = 200_000
	maxNesting = 12 // of lists, quotes and tables, each of which copies all that it has
)

// htmlText returns the text of a page without its navigation, and of one with a main element only that.
func htmlText(data []byte) (string, error) {
	label := charsets.OfHTML(data)
	if strings.HasPrefix(strings.ToLower(label), "utf-16") { // it could not have been read if that were true
		label = ""
	}
	source, err := decode(data, label)
	if err != nil {
		return "", err
	}
	if strings.Count(source, "<") > maxTags {
		return "", fmt.Errorf("it has more than %d tags; divide it into several documents", maxTags)
	}
	page, err := html.Parse(strings.NewReader(source))
	if err != nil {
		return "", fmt.Errorf("it cannot be read as HTML: %w", err)
	}
	title := ""
	if n := dom.FindFirstNode(page, named("title")); n != nil {
		title = strings.Join(strings.Fields(dom.CollectText(n)), " ")
	}
	if main := dom.FindFirstNode(page, named("main")); main != nil && strings.TrimSpace(dom.CollectText(main)) != "" {
		page = main
	}
	for _, n := range dom.FindAllNodes(page, isNoContent) {
		dom.RemoveNode(n)
	}
	if err := checkSize(page); err != nil {
		return "", err
	}
	separate(page)
	escape(page, false)
	hasTitle := dom.ContainsNode(page, func(n *html.Node) bool { return named("h1")(n) && strings.TrimSpace(dom.CollectText(n)) != "" })
	// The converter's own escapes would put many backslashes into what a model reads, and take quadratic time.
	markdown, err := converter.NewConverter(converter.WithEscapeMode(converter.EscapeModeDisabled), converter.WithPlugins(
		base.NewBasePlugin(), commonmark.NewCommonmarkPlugin(), strikethrough.NewStrikethroughPlugin(), table.NewTablePlugin(
			table.WithHeaderPromotion(true), table.WithNewlineBehavior(table.NewlineBehaviorPreserve), table.WithCellPaddingBehavior(table.CellPaddingBehaviorMinimal),
		))).ConvertNode(page)
	text := entities.Replace(string(markdown))
	if err != nil || strings.TrimSpace(text) == "" {
		return "", err
	}
	if title != "" && !hasTitle {
		text = "# " + title + "\n\n" + text
	}
	return text + "\n", nil
}

var (
	// blockMark matches what begins a heading or a block of code in Markdown.
	blockMark = regexp.MustCompile("^(\\s*)(#+\\s|~~~|```)")
	// entities undoes what the converter escapes for a browser. Models and the console read a page as it stands.
	entities = strings.NewReplacer("&lt;", "<", "&gt;", ">")
)

// separate keeps apart what the converter would run together: a question and its answer, a number and its footnote, and the
// cells of a table that it cannot lay out, as when a cell has a list.
func separate(page *html.Node) {
	for _, n := range dom.FindAllNodes(page, named("summary", "dt", "dd", "sup", "td", "th")) {
		switch n.Data {
		case "sup":
			n.InsertBefore(&html.Node{Type: html.TextNode, Data: "^"}, n.FirstChild)
		case "td", "th":
			n.AppendChild(&html.Node{Type: html.TextNode, Data: " "})
		default:
			n.Data = "p"
		}
	}
}

// escape escapes the bars in a cell, and the marks with which a paragraph would become a heading or a block of code.
func escape(n *html.Node, inCell bool) {
	switch {
	case named("pre")(n), named("code")(n) && !inCell: // in a block of code, a backslash would be part of the code
		return
	case n.Type != html.TextNode:
	case inCell:
		n.Data = strings.ReplaceAll(n.Data, "|", `\|`)
	case blockMark.MatchString(n.Data) && beginsLine(n):
		n.Data = blockMark.ReplaceAllString(n.Data, `$1\$2`)
	}
	for child := range n.ChildNodes() {
		escape(child, inCell || named("td", "th")(n))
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
func unmarked(n *html.Node) bool { return named("span", "font", "u", "small", "center")(n) }

// checkSize refuses a page that would take the converter long.
func checkSize(page *html.Node) error {
	switch {
	case len(dom.CollectText(page)) > maxText:
		return errTooMuchText
	case nesting(page) > maxNesting:
		return fmt.Errorf("its lists, quotes or tables are nested more than %d deep; flatten them", maxNesting)
	}
	return checkTables(page)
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

// checkTables refuses tables that would have too many cells once their spans and short rows are filled in.
func checkTables(page *html.Node) error {
	span := func(cell *html.Node, attribute string) int {
		n, _ := strconv.Atoi(dom.GetAttributeOr(cell, attribute, "")) // one that is too large gives the largest int
		return min(max(n, 1), maxTags)
	}
	cells := 0
	for _, t := range dom.FindAllNodes(page, named("table")) {
		rows, widest := dom.FindAllNodes(t, named("tr")), 0
		for _, row := range rows {
			width := 0
			for cell := range row.ChildNodes() {
				if cell.Type == html.ElementNode {
					width += span(cell, "colspan")
					cells += span(cell, "colspan") * (span(cell, "rowspan") - 1)
				}
			}
			widest = max(widest, width)
		}
		cells += len(rows) * widest
		if cells > maxTags {
			return fmt.Errorf("its tables have more than %d cells; divide it into several documents", maxTags)
		}
	}
	return nil
}

func named(tags ...string) func(*html.Node) bool {
	return func(n *html.Node) bool { return n.Type == html.ElementNode && slices.Contains(tags, n.Data) }
}

// isNoContent keeps what is only hidden, since the answers of a FAQ often are until somebody clicks.
func isNoContent(n *html.Node) bool {
	switch dom.NodeName(n) {
	case "nav", "script", "style", "svg", "template", "select":
		return true
	case "img":
		return strings.HasPrefix(dom.GetAttributeOr(n, "src", ""), "data:")
	}
	return false
}
