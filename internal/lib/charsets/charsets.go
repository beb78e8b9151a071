// Package charsets decodes text whose character set is unknown, or may be labelled wrongly.
package charsets

import (
	"bytes"
	"encoding/base64"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ToUTF8 decodes text by its label. Text without a usable label is UTF-8 if it can be, and Windows-1252 otherwise.
func ToUTF8(data []byte, charset string) string {
	enc := encodingOf(charset)
	if enc == nil {
		enc = charmap.Windows1252
		if utf8.Valid(data) {
			enc = unicode.UTF8
		}
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(enc.NewDecoder()), data) // decoders replace what they cannot read
	return strings.ToValidUTF8(string(text), "\ufffd")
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
	name, _ := htmlindex.Name(encodingOf(label)) // "" for an unknown one

	return strings.HasPrefix(name, "utf-16") || strings.HasPrefix(strings.ToLower(label), "utf-16")
}

// aliases has the labels that programs write and browsers do not know, without punctuation. Numbers are code pages.
var aliases = map[string]string{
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

// encodingOf returns nil for an unknown label. Labels mean what they mean to browsers, since clients label
// Windows-1252 as ISO-8859-1 and GBK as GB2312.
func encodingOf(label string) encoding.Encoding {
	label = strings.ToLower(strings.TrimSpace(label))
	bare := codePage.ReplaceAllString(punctuation.Replace(label), "")
	for _, name := range []string{label, aliases[bare], bare, "windows-" + bare, "ibm" + bare} {
		if enc, _ := htmlindex.Get(name); enc != nil && enc != encoding.Replacement {
			return enc
		}
		if enc, _ := ianaindex.MIME.Encoding(name); enc != nil {
			return enc
		}
	}
	return nil
}

// Decode decodes what people read. Where the bytes contradict the label, they count. E-mail addresses go through
// ToUTF8 instead: a guess could make us see another sender than the server did.
func Decode(data []byte, label string) string {
	lower, high := strings.ToLower(label), highBytes(data)
	switch {
	case strings.Contains(lower, "utf-16"): // any bytes may occur in it
		return ToUTF8(data, label)
	case high == 0 && strings.HasSuffix(punctuation.Replace(lower), "utf7"):
		return decodeUTF7(data)
	case high == 0 && (bytes.Contains(data, []byte("\x1b$B")) || bytes.Contains(data, []byte("\x1b$@"))):
		return ToUTF8(data, "iso-2022-jp")
	}
	enc, text := encodingOf(label), ToUTF8(data, label)
	fits := enc != nil && !strings.Contains(text, "\ufffd")
	_, singleByte := enc.(*charmap.Charmap)
	inUTF8 := highBytes(bytes.ToValidUTF8(data, nil))
	mostlyUTF8 := inUTF8 > high*3/4

	switch {
	case utf8.Valid(data) && (!fits || singleByte || high > 8): // a few Chinese characters can be valid UTF-8 by chance
		return ToUTF8(data, "utf-8")
	case fits && enc != charmap.Windows1252: // programs put that label on anything
		return text
	case enc == unicode.UTF8 && mostlyUTF8: // it is only damaged
		return text
	case enc == nil && inUTF8 > 2 && utf8.Valid(withoutCutRune(data)):
		return ToUTF8(data, "utf-8")
	case (!fits || singleByte) && mostlyUTF8 && high > 8:
		return decodeMixed(data)
	}
	if guess := guessCharset(data); guess != "" {
		return ToUTF8(data, guess)
	}
	if enc == unicode.UTF8 || enc == nil && inUTF8 >= high/2 && usualInUTF8.Match(data) {
		return decodeMixed(data)
	}
	return text
}

// usualInUTF8 matches characters whose bytes make no sense in Windows-1252. Those of „Spaß“ are valid UTF-8 by chance.
var usualInUTF8 = lazy.Regexp(`[\x{a0}-\x{17f}\x{400}-\x{4ff}\x{2010}-\x{27bf}\x{1f300}-\x{1faff}]`)

// decodeMixed reads as Windows-1252 each byte that is no UTF-8. Gateways add their footers without converting them.
func decodeMixed(data []byte) string {
	data = bytes.TrimPrefix(data, []byte("\ufeff"))

	var out strings.Builder
	for len(data) > 0 {
		r, size := utf8.DecodeRune(data)
		if size == 1 {
			r = charmap.Windows1252.DecodeByte(data[0])
		}
		out.WriteRune(r)
		data = data[size:]
	}
	return out.String()
}

// highBytes counts the bytes that are not ASCII.
func highBytes(data []byte) (n int) {
	for _, c := range data {
		n += int(c >> 7)
	}
	return n
}

// The most frequent characters of the languages that guessCharset knows.
const (
	japanese = "、。のにはをたがでてとしれさいるかすまんっなりくだもうおこらあきせー"
	russian  = "оеаинтсрвлкм"
	greek    = "αοιετνσηυρπκ"
)

var guesses = []struct{ charset, frequent string }{
	{"shift_jis", japanese},
	{"euc-jp", japanese},
	{"gbk", "，。？的一是不了在有我你您们这个没到请好么为要以还可时会来发货单问谢吗什收"},
	{"big5", "，。？的一是不了在有我你您們這個沒到請好麼為要以還可時會來發貨單問謝嗎什收"},
	{"euc-kr", "이다는의에을를가하고지니습요서한로기사시아어주세도나해안은있않았했"},
	{"windows-1251", russian},
	{"koi8-r", russian},
	{"windows-1253", greek},
}

// guessCharset returns the character set in which text has the largest share of its language's frequent characters, if
// that is over a fifth. It returns "" for text in Latin letters, where bytes outside ASCII seldom come three in a row.
func guessCharset(data []byte) (charset string) {
	for len(data) > 1 && data[0] < utf8.RuneSelf && data[1] < utf8.RuneSelf { // keep the letter before the first other byte
		data = data[1:]
	}
	data = data[:min(len(data), 2048)]
	run, inRuns := 0, 0
	for _, c := range data {
		run = (run + 1) * int(c>>7)
		if run >= 3 {
			inRuns++
		}
	}
	if inRuns*4 < highBytes(data) {
		return ""
	}
	best := 0.2
	for _, g := range guesses {
		text := ToUTF8(data, g.charset)
		isAlphabet := g.frequent == russian || g.frequent == greek
		if share := frequentShare(text, g.frequent); share > best && (!isAlphabet || hasOwnWords(text)) {
			best, charset = share, g.charset
		}
	}
	return charset
}

var (
	greekOrRussianWord = lazy.Regexp(`[ά-ώа-я]{2,}`)
	asciiWord          = lazy.Regexp(`^[A-Za-z]+[.,!?]?$`)
)

// hasOwnWords reports whether text has several Greek or Russian words, and fewer Latin ones in their lines. A list of
// accents in a Western sentence, such as áéíóú, has the same bytes as such a word.
func hasOwnWords(text string) bool {
	own, latin := 0, 0
	for line := range strings.Lines(text) {
		n := len(greekOrRussianWord.FindAllString(line, -1))
		if n == 0 {
			continue
		}
		own += n
		for word := range strings.FieldsSeq(line) {
			if asciiWord.MatchString(word) {
				latin++
			}
		}
	}
	return own >= 2 && own > latin
}

// frequentShare returns the share of frequent characters among those outside ASCII. Unreadable ones count against it.
func frequentShare(text, frequent string) float64 {
	hits, all := -2*strings.Count(text, "\ufffd"), 1
	seen, latinWord := map[rune]bool{}, false
	for _, r := range text {
		if r < utf8.RuneSelf {
			latinWord = 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
			continue
		}
		all++
		// Greek and Russian letters, which take two bytes, do not continue a Latin word.
		if strings.ContainsRune(frequent, r) && (!latinWord || utf8.RuneLen(r) > 2) {
			hits++
			seen[r] = true
		}
	}
	if len(seen) < 3 { // one or two occur by chance
		return 0
	}
	return float64(hits) / float64(all)
}

var utf7Run = lazy.Regexp(`\+[A-Za-z0-9+/]*-?`)

// decodeUTF7 decodes RFC 2152, which x/text lacks.
func decodeUTF7(data []byte) string {
	return utf7Run.ReplaceAllStringFunc(string(data), func(run string) string {
		if strings.Trim(run, "+-") == "" {
			return "+"
		}
		units, _ := base64.RawStdEncoding.DecodeString(strings.TrimSuffix(run[1:], "-")) // only a single last character is lost
		return ToUTF8(units, "utf-16be")
	})
}
