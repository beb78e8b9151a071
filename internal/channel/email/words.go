package email

import (
	"encoding/hex"
	"io"
	"mime"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// words decodes the names in addresses for package mail. What it leaves encoded, decodeWords can read.
var words = &mime.WordDecoder{CharsetReader: func(charset string, r io.Reader) (io.Reader, error) {
	data, err := io.ReadAll(r)
	return strings.NewReader(charsets.DecodeLossy(data, charset)), err
}}

var (
	// encodedWord matches the charset, encoding and text of a word. A language may follow the charset (RFC 2231), and
	// the last word may be cut off.
	encodedWord = lazy.Regexp(`(?s)=\?([^?*\s]*)(?:\*[\w-]*)?\?([bBqQ])\?(.*?)(?:\?=|\??$)`)
	escapedByte = lazy.Regexp(`=[[:xdigit:]]{2}`)
)

// decodeWords decodes the text of a field, with its encoded words (RFC 2047). Package mime leaves a word encoded if it
// has any flaw, and garbles a character that is split between two words. Mail clients show both.
func decodeWords(field string) string {
	field = validUTF8(field)
	var out strings.Builder
	var pending []byte // of neighboring words in one charset
	charset, end := "", 0
	for _, m := range encodedWord.FindAllStringSubmatchIndex(field, -1) {
		between, label, text := field[end:m[0]], field[m[2]:m[3]], field[m[6]:m[7]]
		if end > 0 && strings.TrimSpace(between) == "" {
			between = ""
		}
		if between != "" || !strings.EqualFold(label, charset) {
			out.WriteString(charsets.DecodeLossy(pending, charset) + between)
			pending = nil
		}
		if strings.EqualFold(field[m[4]:m[5]], "b") {
			pending = append(pending, decodeBase64([]byte(text))...)
		} else {
			pending = append(pending, decodeQ(text)...)
		}
		charset, end = label, m[1]
	}

	return out.String() + charsets.DecodeLossy(pending, charset) + field[end:]
}

// validUTF8 returns a field with a replacement for each run of bytes that are not UTF-8 (RFC 6532). So no byte order mark
// or label can make us see another address than the server did.
func validUTF8(field string) string { return strings.ToValidUTF8(field, charsets.Replacement) }

// decodeQ keeps an equals sign that begins no escape.
func decodeQ(text string) []byte {
	return escapedByte.ReplaceAllFunc([]byte(strings.ReplaceAll(text, "_", " ")), func(escape []byte) []byte {
		c, _ := hex.AppendDecode(nil, escape[1:]) // the pattern has checked it
		return c
	})
}
