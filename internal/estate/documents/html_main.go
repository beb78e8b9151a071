package documents

import (
	"cmp"
	"slices"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const outsideMain = "text outside its <main> was left out"

// furniture matches the usual names of what stands on every page of a site.
var furniture = lazy.Regexp(`(?i)(^|\s)(site-|page-)?(header|footer|logo)(\s|$)`)

// contentOf returns the page's visible main elements, or all of it if it has none. It reports prose that it leaves out.
func contentOf(page *html.Node, styles cascade, r *reading) *html.Node {
	isMain := func(n *html.Node) bool { return named("main")(n) || attribute(n, "role") == "main" }
	content := &html.Node{Type: html.ElementNode, Data: "body"}

	for _, n := range outermost(page, func(n *html.Node) bool { return isMain(n) || styles.has(n, concealed) }) {
		if !styles.has(n, concealed) && hasText(n) {
			dom.RemoveNode(n)
			content.AppendChild(n)
		}
	}
	if content.FirstChild == nil {
		return page
	}

	isConcealed := func(n *html.Node) bool { return styles.has(n, concealed) }
	titles := slices.DeleteFunc(outermost(page, func(n *html.Node) bool { return named("h1")(n) || isConcealed(n) }), isConcealed)
	if len(titles) > 0 && !dom.ContainsNode(content, named("h1")) {
		title := titles[0]
		if named("header")(title.Parent) {
			title = title.Parent
		}
		dom.RemoveNode(title)
		content.InsertBefore(title, content.FirstChild)
	}

	reportOutsideMain(page, styles, r)

	return content
}

// reportOutsideMain takes what is left of a page without its main elements.
func reportOutsideMain(page *html.Node, styles cascade, r *reading) {
	removeAll(page, func(n *html.Node) bool {
		isFurniture := slices.Contains([]string{"banner", "contentinfo", "search", "dialog"}, attribute(n, "role"))

		return isFurniture || named("header", "footer", "dialog", "form", "button", "label", "svg", "a")(n) || styles.has(n, concealed)
	})

	const sentence = 30 // bytes; labels and the like are shorter

	// Emphasis may cut a sentence into short texts.
	for _, p := range outermost(page, named("p")) {
		if words := strings.Join(strings.Fields(dom.CollectText(p)), " "); len(words) >= sentence {
			r.miss(outsideMain, words)
		}
	}
	for n := range page.Descendants() {
		isProse := n.Type == html.TextNode && len(strings.TrimSpace(n.Data)) >= sentence
		if isProse || named("td")(n) && hasText(n) {
			r.miss(outsideMain, dom.CollectText(n))

			break
		}
	}

	removeAll(page, func(n *html.Node) bool {
		return !named("html", "body")(n) && furniture.MatchString(attribute(n, "id")+" "+attribute(n, "class"))
	})
	for _, n := range outermost(page, func(n *html.Node) bool { return isEmbedded(n) || named("img")(n) && !isDecoration(n) }) {
		r.missEmbedded(n, "a picture or a frame outside its <main> was left out", cmp.Or(attribute(n, "alt"), attribute(n, "title"), n.Data))
	}
}
