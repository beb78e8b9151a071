package documents

import (
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// isUndescribed reports whether an img element may show something that no text says.
func isUndescribed(img *html.Node) bool { return wordsOf(img) == "" && !isDecoration(img) }

// isDecoration does not trust an empty alt, since editors write one for every screenshot.
func isDecoration(img *html.Node) bool {
	const iconWidth = 64 // pixels

	width, err := strconv.Atoi(strings.TrimSuffix(attribute(img, "width"), "px"))
	isSmall := err == nil && width <= iconWidth
	role := attribute(img, "role")

	return isSmall || role == "presentation" || role == "none" || attribute(img, "aria-hidden") == "true"
}

var (
	// barePicture matches a picture in Markdown that has neither a description nor a title.
	barePicture = lazy.Regexp(`!\[\s*\](\([^"\n)]*\)|\[)`)
	pictureTag  = lazy.Regexp(`(?i)<img\s[^<>]*>`)
	headingLine = lazy.Regexp(`(?m)^#+ .*`)
)

// reportOnlyPictures reports a document such as a scanned price list, of which a note would say too little.
func (r *reading) reportOnlyPictures() {
	if !slices.Contains(r.notes, Pictures) {
		return
	}

	_, size := records.FrontMatter(r.text)
	rest := r.text[size:]
	for _, noProse := range []*lazy.Pattern{barePicture, pictureTag, headingLine} {
		rest = noProse.ReplaceAllString(rest, "")
	}

	if strings.TrimSpace(rest) == "" {
		r.miss("it has only pictures, videos or sounds, which were not read", "")
	}
}

// hasUndescribedPicture takes Markdown without its code.
func hasUndescribedPicture(prose string) bool {
	tags := html.NewTokenizer(strings.NewReader(strings.Join(pictureTag.FindAllString(prose, maxTags), "")))
	for tags.Next() != html.ErrorToken {
		if isUndescribed(&html.Node{Type: html.ElementNode, Data: "img", Attr: tags.Token().Attr}) {
			return true
		}
	}

	return barePicture.MatchString(prose)
}
