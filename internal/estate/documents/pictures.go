package documents

import (
	"strconv"
	"strings"

	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/support/lazy"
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
)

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
