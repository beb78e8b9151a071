package documents

import (
	"slices"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"
)

func named(tags ...string) func(*html.Node) bool {
	return func(n *html.Node) bool { return n.Type == html.ElementNode && slices.Contains(tags, n.Data) }
}

func attribute(n *html.Node, key string) string {
	return strings.TrimSpace(dom.GetAttributeOr(n, key, ""))
}

func hasAttribute(n *html.Node, key string) bool {
	_, found := dom.GetAttribute(n, key)

	return found
}

func textNode(text string) *html.Node { return &html.Node{Type: html.TextNode, Data: text} }

func hasText(n *html.Node) bool {
	for inner := range n.Descendants() {
		if inner.Type == html.TextNode && strings.TrimSpace(inner.Data) != "" {
			return true
		}
	}

	return false
}

// outermost returns the elements below root that match, and are not within another that does.
func outermost(root *html.Node, matches func(*html.Node) bool) (found []*html.Node) {
	var visit func(*html.Node)
	visit = func(n *html.Node) {
		for child := range n.ChildNodes() {
			if child.Type == html.ElementNode && matches(child) {
				found = append(found, child)
			} else {
				visit(child)
			}
		}
	}
	visit(root)

	return found
}

func removeAll(root *html.Node, matches func(*html.Node) bool) {
	for _, n := range outermost(root, matches) {
		dom.RemoveNode(n)
	}
}

// pad puts blanks around an element.
func pad(n *html.Node) {
	n.Parent.InsertBefore(textNode(" "), n)
	n.Parent.InsertBefore(textNode(" "), n.NextSibling)
}

// joinTexts merges neighbouring texts, for which the converter would take quadratic time.
func joinTexts(n *html.Node) {
	for child := n.FirstChild; child != nil; child = child.NextSibling {
		if child.Type != html.TextNode {
			joinTexts(child)

			continue
		}

		parts := []string{child.Data}
		for next := child.NextSibling; next != nil && next.Type == html.TextNode; next = child.NextSibling {
			parts = append(parts, next.Data)
			n.RemoveChild(next)
		}
		child.Data = strings.Join(parts, "")
	}
}
