// Package charsets turns bytes into text. It never guesses an encoding.
package charsets

import (
	"bytes"
	"errors"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Replacement stands in a text for bytes that are not valid in its encoding.
const Replacement = "\ufffd"

// ErrInvalid is the refusal of a file that is not valid in its encoding.
var ErrInvalid = errors.New("it has bytes that are not valid in its encoding; save it as UTF-8")

// Decode reads data in the encoding that its byte order mark names, or else its label. Without either, and with an
// unknown label, data is UTF-8. If data is not valid in that encoding, the error is ErrInvalid.
func Decode(data []byte, label string) (string, error) {
	text := decode(data, label)
	replaced := bytes.Count(text, []byte(Replacement)) > bytes.Count(data, []byte(Replacement))
	if replaced || !utf8.Valid(text) {
		return "", ErrInvalid
	}

	return string(text), nil
}

// DecodeLossy is Decode for text that cannot be refused. It puts Replacement where data is not valid.
func DecodeLossy(data []byte, label string) string {
	return strings.ToValidUTF8(string(decode(data, label)), Replacement)
}

// decode does not check what follows the byte order mark of UTF-8.
func decode(data []byte, label string) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(encodingOf(label).NewDecoder()), data) // decoders replace what they cannot read

	return text
}

var htmlComment = lazy.Regexp(`(?s)<!--.*?-->`)

var ownLabels = []*lazy.Pattern{
	lazy.Regexp(`(?i)<meta[^>]+charset\s*=\s*["']?([\w-]+)`),
	lazy.Regexp(`^\s*<\?xml[^>]+encoding\s*=\s*["']([\w-]+)`),
}

// OfHTML returns the label that a page, or a document in XML, gives itself, or "".
func OfHTML(data []byte) string {
	head := htmlComment.ReplaceAll(data[:min(len(data), 2048)], nil)
	for _, pattern := range ownLabels {
		m := pattern.FindSubmatch(head)
		if m != nil && !isUTF16(string(m[1])) { // it could not have been read if that were true
			return string(m[1])
		}
	}

	return ""
}

// isUTF16 also knows the other labels of that encoding, such as Word's "unicode".
func isUTF16(label string) bool {
	name, _ := htmlindex.Name(encodingOf(label))

	return strings.HasPrefix(name, "utf-16") || strings.HasPrefix(strings.ToLower(label), "utf-16")
}

// aliases has the labels that browsers do not know or take for something else, without punctuation. Numbers are code pages.
var aliases = map[string]string{
	"usascii": "utf-8", "ascii": "utf-8", "ansix3.41968": "utf-8",
	"932": "shift_jis", "943": "shift_jis", "shiftjis": "shift_jis", "sjiswin": "shift_jis",
	"51932": "euc-jp", "eucjp": "euc-jp", "eucjpms": "euc-jp", "eucjpwin": "euc-jp", "ujis": "euc-jp",
	"936": "gbk", "euccn": "gbk", "54936": "gb18030", "950": "big5", "big5hkscs": "big5",
	"949": "euc-kr", "euckr": "euc-kr", "uhc": "euc-kr", "ksc56011987": "euc-kr",
	"koi8r": "koi8-r", "20866": "koi8-r", "koi8u": "koi8-u", "21866": "koi8-u",
	"tis620": "windows-874", "macroman": "macintosh", "maccyrillic": "x-mac-cyrillic", "latin9": "iso-8859-15",
}

var (
	punctuation = strings.NewReplacer("-", "", "_", "", " ", "", `"`, "", "'", "")
	codePage    = lazy.Regexp(`^x?(cp|ms|windows|win|ibm)`)
)

// encodingOf returns UTF-8 for an unknown label. Labels mean what they mean to browsers, since clients label
// Windows-1252 as ISO-8859-1 and GBK as GB2312. The exception is ASCII, which is read as the part of UTF-8 that it is.
func encodingOf(label string) encoding.Encoding {
	label = strings.ToLower(strings.TrimSpace(label))
	bare := codePage.ReplaceAllString(punctuation.Replace(label), "")
	for _, name := range []string{aliases[bare], label, bare, "windows-" + bare, "ibm" + bare} {
		if enc, _ := htmlindex.Get(name); enc != nil && enc != encoding.Replacement {
			return enc
		}
		if enc, _ := ianaindex.MIME.Encoding(name); enc != nil {
			return enc
		}
	}

	return unicode.UTF8
}
