package charsets

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// undisputed has the characters of Windows-1252 whose bytes seldom mean anything else. Its è, for one, is the Czech č.
const undisputed = "àáâäçéëíîóôöúüß\u00a0\u00ad€£§©®™°²´·×«»–—‘’‚“”„…•"

// Doubt returns a word that may be wrong in the text that Decode has made of data, or "" if there is no reason for doubt.
func Doubt(data []byte, label, text string) string {
	hasMark := bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
	asLabelled := func() bool {
		return encodingOf(label) != nil && !strings.Contains(text, "\ufffd") && text == ToUTF8(data, label)
	}
	if hasMark || utf8.Valid(withoutCutRune(data)) || asLabelled() {
		return ""
	}

	isDisputed := func(r rune) bool { return r >= utf8.RuneSelf && !strings.ContainsRune(undisputed, unicode.ToLower(r)) }
	for word := range strings.FieldsSeq(text) {
		if strings.ContainsFunc(word, isDisputed) {
			return word
		}
	}

	return ""
}

// withoutCutRune drops the last bytes if they begin a character of UTF-8, unless they are the only ones outside ASCII.
func withoutCutRune(data []byte) []byte {
	for i := max(len(data)-utf8.UTFMax+1, 0); i < len(data); i++ {
		if !utf8.FullRune(data[i:]) && highBytes(data[:i]) > 0 {
			return data[:i]
		}
	}

	return data
}
