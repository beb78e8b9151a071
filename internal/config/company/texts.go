package company

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// maxFixedText bounds a text under roles[].texts, in bytes. With it, a notice is one message in every channel.
const maxFixedText = 1000

// languageNames are what people write in the place of a code.
var languageNames = map[string]string{
	"english": "en", "german": "de", "deutsch": "de",
	"french": "fr", "français": "fr", "francais": "fr", "spanish": "es", "español": "es", "espanol": "es",
}

// readTexts reads the language of the role's fixed texts, and those that it words itself.
func (r *Role) readTexts(fields strictyaml.Map) {
	if n, has := fields.Get("language"); has {
		if tag, ok := n.Scalar(); ok {
			r.Texts.Language = readLanguage(n, tag)
		}
	}
	n, has := fields.Get("texts")
	if !has {
		return
	}
	var known []string
	for _, key := range texts.Keys() {
		known = append(known, string(key))
	}
	names, places, _ := n.Entries(MaxArgs)
	for i, name := range names {
		if slices.Contains(known, name) {
			r.readWordings(texts.Key(name), places[i])
			continue
		}
		fix := "use a key from the table in docs/reference/texts.md"
		if near := strictyaml.Nearest(strings.ToLower(name), known, 1); len(near) == 1 {
			fix = "write " + near[0]
		}
		places[i].Refuse("is not the key of a fixed text", fix)
	}
}

// readLanguage returns "" if it refuses the tag.
func readLanguage(n strictyaml.Place, tag string) string {
	if code, named := languageNames[strings.ToLower(strings.TrimSpace(tag))]; named {
		return code
	}
	code, known := texts.Language(tag)
	if !known {
		n.Refuse("there are no texts in the language "+strictyaml.Quote(tag),
			"write one of "+strings.Join(texts.Languages(), ", ")+"; for another language, leave it out and word the texts under texts")
	}
	return code
}

// readWordings reads one text in the role's language, or a map with a text for each of several languages.
func (r *Role) readWordings(key texts.Key, n strictyaml.Place) {
	if !isMap(n) {
		r.readWording(key, r.Texts.Code(), n)
		return
	}
	tags, places, _ := n.Entries(MaxArgs)
	for i, tag := range tags {
		if slices.Contains(texts.Placeholders(texts.Set{}.Get(key)), "{"+tag+"}") {
			n.Refuse("is a map, because it begins with a brace", "put the text in quotes")
		} else if code := readLanguage(places[i], tag); code != "" {
			r.readWording(key, code, places[i])
		}
	}
}

func isMap(n strictyaml.Place) bool {
	for key := range n.Children() {
		return key != ""
	}
	return false
}

func (r *Role) readWording(key texts.Key, language string, n strictyaml.Place) {
	text, ok := n.Text()
	if !ok {
		return
	}
	text = strings.TrimSpace(text)
	switch {
	case text == "":
		n.Refuse("is empty", "write the text, or remove the key")
	case len(text) > maxFixedText:
		n.Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(text), maxFixedText), "shorten it")
	case strings.ContainsFunc(text, func(c rune) bool { return unicode.IsControl(c) && !unicode.IsSpace(c) }):
		n.Refuse("holds a control character", "remove that")
	case r.Texts.Own[language][key] != "":
		n.Refuse("is a second text in the language "+language, "keep one; regions such as de-AT and de-CH share their texts")
	default:
		checkPlaceholders(n, text, texts.Placeholders(texts.Set{}.Get(key)))
	}
	if r.Texts.Own == nil {
		r.Texts.Own = map[string]map[texts.Key]string{}
	}
	if r.Texts.Own[language] == nil {
		r.Texts.Own[language] = map[texts.Key]string{}
	}
	r.Texts.Own[language][key] = text
}

// checkPlaceholders refuses braces that a customer would read. A text may do without a value, but seldom means to.
func checkPlaceholders(n strictyaml.Place, text string, filled []string) {
	rest, fix := text, "remove the braces; this text has no placeholders"
	for _, p := range filled {
		rest, fix = strings.ReplaceAll(rest, p, ""), "use only "+strings.Join(filled, " and ")
	}
	if strings.ContainsAny(rest, "{}") {
		n.Refuse(strictyaml.Quote(text)+" has braces that are not one of its placeholders", fix)
		return
	}
	for _, p := range filled {
		if !strings.Contains(text, p) {
			n.Warn("lacks the placeholder "+p, "add it, unless customers are not to see that")
		}
	}
}
