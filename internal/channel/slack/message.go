package slack

import (
	"cmp"
	"slices"
	"strings"
)

// An object is a message, or any part of one. Slack adds kinds of blocks and changes the types of fields, so nothing is
// decoded before it is needed, and what has another type than expected counts as missing.
type object map[string]any

func (o object) text(key string) string {
	s, _ := o[key].(string)
	return s
}

func (o object) child(key string) object {
	child, _ := o[key].(map[string]any)
	return child
}

func (o object) list(key string) (all []object) {
	items, _ := o[key].([]any)
	for _, item := range items {
		if child, ok := item.(map[string]any); ok {
			all = append(all, child)
		}
	}
	return all
}

var (
	unescape = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&").Replace
	escape   = strings.NewReplacer("<", "&lt;", ">", "&gt;", "&", "&amp;").Replace
)

func lines(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(s string) bool { return strings.TrimSpace(s) == "" }), "\n")
}

// words returns the text that people see of a message.
func words(m object) string {
	// Blocks are shown in place of the text. Those of what a person types only repeat it, without its marks.
	text := unescape(m.text("text"))
	typed := m.text("bot_id") == "" && !slices.ContainsFunc(m.list("blocks"), func(b object) bool { return b.text("type") != "rich_text" })
	if !typed || text == "" {
		text = cmp.Or(blockWords(m["blocks"]), text)
	}
	for _, a := range m.list("attachments") {
		text = lines(text, attachmentWords(a))
	}
	return text
}

// attachmentWords reads what Slack calls an attachment: an alert, a forwarded message or the preview of a link.
func attachmentWords(a object) string {
	texts := []string{a.text("pretext"), a.text("author_name"), a.text("title"), a.text("title_link"), a.text("text")}
	for _, f := range a.list("fields") {
		texts = append(texts, strings.TrimPrefix(f.text("title")+": "+f.text("value"), ": "))
	}
	return cmp.Or(lines(unescape(lines(texts...)), blockWords(a["blocks"]), unescape(a.text("footer"))), unescape(a.text("fallback")))
}

// blockWords returns the text in any tree of blocks, also of kinds that it does not know.
func blockWords(v any) string {
	switch v := v.(type) {
	case []any:
		return lines(each(v, blockWords)...)
	case map[string]any:
		return elementWords(v)
	}
	return ""
}

func each(list any, read func(any) string) (texts []string) {
	items, _ := list.([]any)
	for _, item := range items {
		texts = append(texts, read(item))
	}
	return texts
}

func elementWords(e object) string {
	switch e.text("type") {
	case "mrkdwn", "plain_text":
		return unescape(e.text("text"))
	case "rich_text_section", "rich_text_quote", "rich_text_preformatted":
		return strings.Join(each(e["elements"], blockWords), "")
	case "table":
		return lines(each(e["rows"], func(row any) string { return strings.Join(each(row, blockWords), " | ") })...)
	case "link":
		return "<" + strings.TrimSuffix(e.text("url")+"|"+e.text("text"), "|") + ">"
	case "user":
		return "<@" + e.text("user_id") + ">"
	case "channel":
		return "<#" + e.text("channel_id") + ">"
	case "emoji":
		return ":" + e.text("name") + ":"
	}
	if text := e.text("text"); text != "" { // it may be a blank between two elements
		return text
	}
	texts := []string{e.text("title"), e.text("alt_text")}
	for _, key := range []string{"title", "subtitle", "label", "text", "body", "description", "fields", "elements", "child_blocks", "accessory"} {
		texts = append(texts, blockWords(e[key]))
	}
	return lines(texts...)
}

func fileName(f object) string { return cmp.Or(f.text("name"), f.text("title"), f.text("id"), "file") }
