package attach

import (
	"net/http"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
)

// Sniff returns the media type of an image or a PDF that models take, or "". It goes by the content, because senders
// mislabel files, and endpoints then refuse the request.
func Sniff(data []byte) string {
	switch t := http.DetectContentType(data); t {
	case "image/png", "image/jpeg", "image/gif", "image/webp", "application/pdf":
		return t
	}
	return ""
}

// Text decodes a file that holds text in UTF-8, or in the encoding that its byte order mark names.
func Text(data []byte) (text string, ok bool) {
	text, err := charsets.Decode(data, "")
	binary := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1a\x1b", r) }
	if err != nil || strings.ContainsFunc(text, binary) {
		return "", false
	}

	return text, true
}
