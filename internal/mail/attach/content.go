package attach

import (
	"bytes"
	"mime"
	"net/http"
	"strings"
	"unicode/utf8"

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

// maxCharset is the length of the longest name that a character set may have (RFC 2978).
const maxCharset = 40

// charsetOf returns the character set that a media type declares. A file in UTF-8 gets none, because mail programs label
// attachments with their own default, without reading them.
func charsetOf(mediaType string, data []byte) string {
	_, params, _ := mime.ParseMediaType(mediaType) // a malformed type declares nothing
	charset := params["charset"]
	if charset == "" || len(charset) > maxCharset {
		return ""
	}

	// Two encodings can pass for UTF-8. ISO-2022-JP has only ASCII bytes, among them ESC, and UTF-16 has NUL.
	maybeJIS := utf8.RuneCount(data) == len(data) && bytes.Contains(data, []byte("\x1b"))
	maybeUTF16 := bytes.Contains(data, []byte("\x00"))
	if utf8.Valid(data) && !maybeJIS && !maybeUTF16 {
		return ""
	}

	return charset
}

// Text decodes a file that holds text in the encoding that its byte order mark names, or else in charset, or else in UTF-8.
func Text(data []byte, charset string) (text string, ok bool) {
	text, err := charsets.Decode(data, charset)
	binary := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1a\x1b", r) }
	if err != nil || strings.ContainsFunc(text, binary) {
		return "", false
	}

	return text, true
}
