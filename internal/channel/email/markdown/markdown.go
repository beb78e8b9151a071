// Package markdown turns an agent's reply into the two parts of an e-mail.
package markdown

import (
	"bytes"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/renderer/html"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Some texts take the parser quadratic time, and a table's rows are all filled up to its width. An agent can be talked
// into writing either.
const (
	maxBytes   = 64 << 10
	maxLines   = 1000
	maxMarks   = 5000
	maxColumns = 32
)

const (
	pageStart = "<!DOCTYPE html>\n<html><body><div dir=\"auto\">\n"
	pageEnd   = "</div></body></html>"
)

var replyRenderer = renderer.NewRenderer(renderer.WithNodeRenderers(
	util.Prioritized(html.NewRenderer(html.WithHardWraps(), html.WithWriter(textWriter{html.DefaultWriter})), 1000),
	util.Prioritized(extension.NewTableHTMLRenderer(), 500),
	util.Prioritized(extension.NewStrikethroughHTMLRenderer(), 500),
))

// textWriter keeps both backslashes of \\server\share.
type textWriter struct{ html.Writer }

func (t textWriter) Write(w util.BufWriter, source []byte) {
	t.Writer.Write(w, bytes.ReplaceAll(source, []byte(`\\`), []byte(`\\\\`)))
}

// Render returns Markdown as plain text, and as a page of HTML that loads nothing and has no tags of the author's.
// If the text is too long or too complex, plain is the text itself, and there is no page.
func Render(markdown string) (plain, page string) {
	// A text that upsets the parser would otherwise stop each node that takes over the reply.
	defer func() {
		if recover() != nil {
			plain, page = markdown, ""
		}
	}()
	source := []byte(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(markdown))
	if tooComplex(source) {
		return markdown, ""
	}
	document := replyParser.Parse(text.NewReader(source))
	for _, n := range nodesOf(document) {
		showTitle(n)
	}
	plain = withoutMarks(document, source)
	for _, n := range nodesOf(document) {
		adapt(n, source)
	}
	var out strings.Builder
	out.WriteString(pageStart)
	_ = replyRenderer.Render(&out, source, document) // only its writer could fail
	out.WriteString(pageEnd)
	return plain, out.String()
}

var plainTags = strings.NewReplacer(pageStart, "", pageEnd, "", "<p>", "", "</p>", "", "<br>", "")

// IsFormatted reports whether a page of Render has more than paragraphs and line breaks.
func IsFormatted(page string) bool {
	return strings.Contains(plainTags.Replace(page), "<") // one in the text is escaped
}

func tooComplex(source []byte) bool {
	for line := range bytes.Lines(source) {
		if bytes.Count(line, []byte("|")) > maxColumns+1 {
			return true
		}
	}
	marks := 0
	for _, mark := range []byte("*_~`[<>+-.)\\") {
		marks += bytes.Count(source, []byte{mark})
	}
	return len(source) > maxBytes || bytes.Count(source, []byte("\n")) > maxLines || marks > maxMarks
}

// nodesOf lists a tree with each node before its children. The caller can change the tree while it reads the list.
func nodesOf(root ast.Node) (all []ast.Node) {
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if entering {
			all = append(all, n)
		}
		return ast.WalkContinue, nil
	})
	return all
}

// adapt changes a node into what a mail should show.
func adapt(n ast.Node, source []byte) {
	switch n := n.(type) {
	case *ast.Image:
		relink(n, n.Destination, source)
	case *ast.Link:
		relink(n, n.Destination, source)
	case *ast.AutoLink:
		mendEnd(n, source)
	case *ast.List:
		// One item alone is rather a footnote, a discount or a signature, so its sign stays.
		if line := n.FirstChild().FirstChild(); !n.IsOrdered() && n.ChildCount() == 1 && n.Parent().Kind() == ast.KindDocument && isText(line) {
			line.InsertBefore(line, line.FirstChild(), literal(string(n.Marker)+" "))
			replace(n, n.FirstChild(), ast.NewParagraph())
		}
	case *extast.Table:
		n.SetAttributeString("border", "1")
		n.SetAttributeString("cellpadding", "4")
		n.SetAttributeString("style", "border-collapse:collapse")
	}
}

// isText reports whether n is all of its list item, and a line or lines of text.
func isText(n ast.Node) bool {
	return n != nil && n.Kind() == ast.KindTextBlock && n.NextSibling() == nil
}

// replace puts a node in the place of old, and gives it the children of from.
func replace(old, from, with ast.Node) {
	for from.HasChildren() {
		with.AppendChild(with, from.FirstChild())
	}
	old.Parent().ReplaceChild(old.Parent(), old, with)
}

func literal(text string) ast.Node {
	s := ast.NewString([]byte(text))
	s.SetRaw(true)
	return s
}
