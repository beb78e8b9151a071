package documents

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"golang.org/x/net/html"
)

// This file spells out what a browser shows and the converter would drop or run together.

// spellOut replaces icons and controls with their words, and reports what has none.
func spellOut(page *html.Node, styles cascade, r *reading) {
	for _, n := range dom.FindAllNodes(page, isEmbedded) {
		r.missEmbedded(n, "what it embeds was not read", cmp.Or(attribute(n, "src"), attribute(n, "data"), n.Data))
	}
	for _, n := range outermost(page, named("math")) {
		r.miss("a formula has lost its layout", dom.CollectText(n))
	}

	for _, n := range outermost(page, func(n *html.Node) bool { return named("option", "optgroup")(n) && styles.mayConceal(n) }) {
		if !hasAttribute(n, "selected") && hasText(n) { // a closed list shows the selected one
			r.miss(hiddenText, dom.CollectText(n))
		}
	}

	for _, cell := range dom.FindAllNodes(page, named("td", "th")) {
		icon := dom.FindFirstNode(cell, isIcon)
		hasWords := func(n *html.Node) bool { return wordsOf(n) != "" }
		if icon != nil && !hasText(cell) && !hasWords(cell) && !dom.ContainsNode(cell, hasWords) {
			r.miss("a cell has only an icon or a picture; give that an aria-label or alt", cmp.Or(attribute(icon, "class"), attribute(icon, "src")))
			cell.AppendChild(textNode("[icon]"))
		}
	}

	for _, n := range outermost(page, func(n *html.Node) bool { return isReplaced(n) || n.FirstChild == nil }) {
		words := wordsOf(n)
		if n.Data == "img" && isUndescribed(n) {
			r.note(Pictures)
		}

		isTick := words == "[ ]" || words == "[x]" // pages hide a check box to draw their own
		saysSomething := words != "" && !isTick && (isReplaced(n) || n.Data == "img")
		if saysSomething && styles.mayConceal(n) { // apply sees only elements with text
			r.miss(hiddenText, words)
		}

		switch {
		case isReplaced(n):
			dom.ReplaceNode(n, textNode(" "+words+" "))
		case words != "" && !named("img", "a", "button")(n):
			n.AppendChild(textNode(" " + words + " "))
		}
	}
}

var isEmbedded = named("iframe", "frame", "object", "embed", "canvas", "video", "audio")

// missEmbedded reports a frame, or a picture whose description is lost. What has no words gets a note.
func (r *reading) missEmbedded(n *html.Node, sentence, example string) {
	isBarePicture := named("img")(n) && wordsOf(n) == ""
	if isBarePicture || named("video", "audio")(n) {
		r.note(Pictures)
	} else {
		r.miss(sentence, example)
	}
}

func isIcon(n *html.Node) bool {
	return named("svg", "img")(n) || named("i", "span")(n) && n.FirstChild == nil && attribute(n, "class") != "" || strings.HasSuffix(dom.NodeName(n), "-icon")
}

func isReplaced(n *html.Node) bool {
	return named("svg", "input", "select", "textarea", "iframe")(n) || named("img")(n) && strings.HasPrefix(attribute(n, "src"), "data:")
}

// wordsOf returns what an element says that has no ordinary text.
func wordsOf(n *html.Node) string {
	within := func(tags ...string) string {
		var all []string
		for _, part := range outermost(n, named(tags...)) {
			all = append(all, strings.TrimSpace(dom.CollectText(part)))
			if group := part.Parent; group.Data == "optgroup" && attribute(group, "label") != "" && dom.FirstChildElement(group) == part {
				all[len(all)-1] = attribute(group, "label") + ": " + all[len(all)-1]
			}
			if hasAttribute(part, "selected") {
				all[len(all)-1] += " (selected)"
			}
		}

		return strings.Join(all, " / ")
	}

	switch dom.NodeName(n) {
	case "svg":
		return strings.TrimSpace(cmp.Or(attribute(n, "aria-label"), within("title"), labelAround(n)) + " " + within("text", "foreignObject"))
	case "select":
		return within("option")
	case "textarea":
		return dom.CollectText(n)
	case "input":
		return valueOf(n)
	}

	return cmp.Or(attribute(n, "alt"), attribute(n, "aria-label"), attribute(n, "title"), labelAround(n))
}

// labelAround returns the label of a span or a cell that has only this element in it.
func labelAround(n *html.Node) string {
	isBlank := func(n *html.Node) bool { return n.Type == html.TextNode && strings.TrimSpace(n.Data) == "" }
	if n.Type != html.ElementNode || n.Parent == nil || !named("span", "div", "i", "td", "th")(n.Parent) {
		return ""
	}

	// Searching from the first child would pass the same blanks again for each element.
	for next := n.NextSibling; next != nil; next = next.NextSibling {
		if !isBlank(next) {
			return ""
		}
	}
	for prev := n.PrevSibling; prev != nil; prev = prev.PrevSibling {
		if !isBlank(prev) {
			return ""
		}
	}

	return cmp.Or(attribute(n.Parent, "aria-label"), attribute(n.Parent, "title"))
}

func valueOf(input *html.Node) string {
	switch strings.ToLower(attribute(input, "type")) {
	case "hidden", "password":
		return ""
	case "checkbox", "radio":
		if hasAttribute(input, "checked") {
			return "[x]"
		}

		return "[ ]"
	}

	return attribute(input, "value")
}

// numberItems writes out the labels of a list that Markdown would count differently.
func numberItems(list *html.Node) {
	if start := leadingNumber.FindString(attribute(list, "start")); start != "" { // the converter takes only a bare number
		list.Attr = slices.Insert(list.Attr, 0, html.Attribute{Key: "start", Val: start})
	}

	items := slices.DeleteFunc(outermost(list, named("li", "ol", "ul")), named("ol", "ul"))
	kind := cmp.Or(attribute(list, "type"), "1")
	reversed := hasAttribute(list, "reversed")
	jumps := slices.ContainsFunc(items, func(item *html.Node) bool { return attribute(item, "value") != "" || !hasText(item) })
	// The converter counts what stands before the first item as an item, and items within a wrapper as one.
	hasLead := len(items) > 0 && (dom.FirstChildElement(list) != items[0] || list.FirstChild != items[0] && strings.TrimSpace(list.FirstChild.Data) != "")
	isWrapped := slices.ContainsFunc(items, func(item *html.Node) bool { return item.Parent != list })
	countsUp := kind == "1" && !reversed && !jumps
	if countsUp && !hasLead && !isWrapped {
		return
	}

	number := 1
	step := 1
	if reversed {
		number = len(items)
		step = -1
	}
	if start, err := strconv.Atoi(attribute(list, "start")); err == nil {
		number = start
	}

	list.Data = "ul"
	for _, item := range items {
		if value, err := strconv.Atoi(attribute(item, "value")); err == nil {
			number = value
		}

		if item.FirstChild != nil && named("p")(item.FirstChild) {
			item = item.FirstChild
		}
		item.InsertBefore(textNode(itemLabel(kind, number)+". "), item.FirstChild)
		number += step
	}
}

func itemLabel(kind string, n int) string {
	var label string

	switch lower := strings.ToLower(kind); {
	case lower == "a" && n > 0:
		for ; n > 0; n = (n - 1) / 26 {
			label = string(rune('a'+(n-1)%26)) + label
		}
	case lower == "i" && n > 0 && n < 40:
		label = strings.Repeat("x", n/10) + []string{"", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"}[n%10]
	default:
		return strconv.Itoa(n)
	}

	if kind == "A" || kind == "I" {
		return strings.ToUpper(label)
	}

	return label
}
