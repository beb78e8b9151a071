package markdown

import (
	"bytes"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	linkable = lazy.Regexp(`(?i)^(https?://|mailto:|tel:)`)
	// addressSign matches what makes a reader take a label for an address: a dot within a word, also a dot's
	// look-alike, an @, a scheme, or the digits of a phone number.
	addressSign = lazy.Regexp(`[.。．｡․]\S|[@＠]|://|\d([ ()/-]*\d){6}`)
	// addressStart matches what people leave out when they write an address.
	addressStart = lazy.Regexp(`^(https?://|mailto:|tel:)?(www\.)?`)
	addressRest  = lazy.Regexp(`^[[:punct:]]?[\pL\pN]`)
)

// showTitle puts the title of a link or an image after it, as text. Neither part would show it otherwise.
func showTitle(n ast.Node) {
	var title []byte
	switch n := n.(type) {
	case *ast.Image:
		title = n.Title
	case *ast.Link:
		title = n.Title
	}
	if len(title) > 0 {
		n.Parent().InsertAfter(n.Parent(), n, literal(` "`+unescape(title)+`"`))
	}
}

// relink replaces a link or an image by a link to a safe address, or else by text that shows the address.
func relink(n ast.Node, destination, source []byte) {
	parent, address, label := n.Parent(), unescape(destination), plainChildren(n, source)
	if !linkable.MatchString(address) || withinLink(n) {
		moveChildrenOut(n)
		parent.ReplaceChild(parent, n, literal(strings.TrimPrefix(labelled(label, address), label)))
		return
	}
	if misleads(label, address) { // the link shows its own address, after the label
		moveChildrenOut(n)
		parent.InsertBefore(parent, n, literal(" ("))
		parent.InsertAfter(parent, n, literal(")"))
	}
	link := ast.NewLink()
	link.Destination = destination
	if !n.HasChildren() {
		n.AppendChild(n, literal(address))
	}
	replace(n, n, link)
}

func moveChildrenOut(n ast.Node) {
	for n.HasChildren() {
		n.Parent().InsertBefore(n.Parent(), n, n.FirstChild())
	}
}

// misleads reports whether a label looks like an address, and is neither the link's nor a folder above that.
func misleads(label, address string) bool {
	bare := func(s string) string {
		s = addressStart.ReplaceAllString(strings.ToLower(s), "")
		return strings.TrimSuffix(strings.ReplaceAll(s, " ", ""), "/") + "/"
	}
	return addressSign.MatchString(label) && !strings.HasPrefix(bare(address), bare(label))
}

func withinLink(n ast.Node) bool {
	for n = n.Parent(); n != nil; n = n.Parent() {
		if n.Kind() == ast.KindLink {
			return true
		}
	}
	return false
}

// mendEnd deals with an address whose end the parser has missed. The parser stops at a letter that is not ASCII, and
// would link https://www.müller.example to https://www.m, so that becomes text. It also leaves out final underscores.
func mendEnd(n *ast.AutoLink, source []byte) {
	next, ok := n.NextSibling().(*ast.Text)
	if !ok {
		return
	}
	label, end, rest := n.Label(source), next.Segment.Start, next.Value(source)
	switch {
	case addressRest.Match(source[end:]):
		n.Parent().ReplaceChild(n.Parent(), n, literal(string(label)))
	case bytes.HasPrefix(rest, []byte("_")) && bytes.HasSuffix(source[:end], label): // and not <https://a.example>_
		next.Segment.Start += len(rest) - len(bytes.TrimLeft(rest, "_"))
		whole := ast.NewAutoLink(n.AutoLinkType, ast.NewTextSegment(text.NewSegment(end-len(label), next.Segment.Start)))
		whole.Protocol = n.Protocol
		n.Parent().ReplaceChild(n.Parent(), n, whole)
	}
}
