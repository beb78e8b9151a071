package markdown

import (
	"bufio"
	"bytes"
	stdhtml "html"
	"sort"
	"strings"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// blockMarks matches the marks of headings and the fences of code, in what lies between the texts of blocks.
var blockMarks = lazy.Regexp("(?m)^[ \t>]*```.*\n?|```.*|#+[ \t]*")

// withoutMarks returns the source of a document without the marks that are not usual in plain text. It copies the
// layout, such as the numbers of a list and the bars of a table, so that plain text comes out as it went in.
func withoutMarks(document ast.Node, source []byte) string {
	var out bytes.Buffer
	copied := 0
	for _, n := range nodesOf(document) {
		if n.Type() != ast.TypeBlock || n.Lines().Len() == 0 {
			continue
		}
		start, stop := n.Lines().At(0).Start, n.Lines().At(n.Lines().Len()-1).Stop
		out.Write(blockMarks.ReplaceAll(source[copied:start], nil))
		if n.IsRaw() {
			out.Write(source[start:stop])
		} else {
			out.WriteString(plainChildren(n, source))
		}
		copied = stop
	}
	out.Write(blockMarks.ReplaceAll(source[copied:], nil))
	return out.String()
}

func plainChildren(n ast.Node, source []byte) string {
	var out strings.Builder
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		out.WriteString(plainInline(child, source))
	}
	return out.String()
}

func plainInline(n ast.Node, source []byte) string {
	switch n := n.(type) {
	case *ast.Text:
		if n.IsRaw() {
			return string(n.Value(source))
		}
		return unescape(n.Value(source)) + lineBreak(n, source)
	case *ast.String:
		return string(n.Value)
	case *ast.AutoLink:
		return string(n.Label(source))
	case *ast.Link:
		return labelled(plainChildren(n, source), unescape(n.Destination))
	case *ast.Image:
		return labelled(plainChildren(n, source), unescape(n.Destination))
	case *extast.Strikethrough: // without its marks, an old price would seem to hold
		return "~~" + plainChildren(n, source) + "~~"
	}
	return plainChildren(n, source)
}

// lineBreak returns what lies between a text that ends its line and the next line's text, or "" for another text.
// The last line of a block has no break.
func lineBreak(t *ast.Text, source []byte) string {
	if !t.SoftLineBreak() && !t.HardLineBreak() {
		return ""
	}
	block := t.Parent()
	for block.Type() != ast.TypeBlock {
		block = block.Parent()
	}
	lines := block.Lines()
	next := sort.Search(lines.Len(), func(i int) bool { return lines.At(i).Start > t.Segment.Stop })
	return string(source[t.Segment.Stop:lines.At(next).Start])
}

// labelled returns a link as text. It leaves out an address that would run or embed something.
func labelled(label, address string) string {
	lower := strings.ToLower(address)
	switch {
	case address == "", html.IsDangerousURL([]byte(address)), strings.HasPrefix(lower, "data:"):
		return label
	case label == address, "mailto:"+label == address, "tel:"+label == address:
		return label
	case label == "":
		return address
	}
	return label + " (" + address + ")"
}

// unescape resolves backslashes and entities, exactly as the HTML part does.
func unescape(source []byte) string {
	var out strings.Builder
	w := bufio.NewWriterSize(&out, len(source)+1)
	textWriter{html.DefaultWriter}.Write(w, source)
	_ = w.Flush() // a Builder does not fail
	return stdhtml.UnescapeString(out.String())
}
