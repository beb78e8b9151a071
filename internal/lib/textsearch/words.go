package textsearch

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/blevesearch/segment"
	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/russian"
	"golang.org/x/text/unicode/norm"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxWord is where longer words are cut, in bytes: no language needs more, and a pasted
// blob should cost little.
const maxWord = 64

// maxStems is how many words an index remembers with their terms.
const maxStems = 1 << 15

// normalize makes equivalent spellings equal, such as full-width digits and decomposed accents.
func normalize(text string) string { return norm.NFKC.String(strings.ToValidUTF8(text, " ")) }

// unspaced reports whether r is of a script that does not set words apart, or, like Korean,
// attaches particles to them.
func unspaced(r rune) bool {
	return r >= 0xE00 && (r == 'ー' || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar))
}

// split breaks normalized text into words.
func split(text string) []string {
	words := make([]string, 0, len(text)/5)
	for text != "" {
		first, _ := utf8.DecodeRuneInString(text)
		dense := unspaced(first)
		end := strings.IndexFunc(text, func(r rune) bool { return unspaced(r) != dense })
		if end < 0 {
			end = len(text)
		}
		if dense {
			words = appendBigrams(words, text[:end])
		} else {
			words = appendWords(words, text[:end])
		}
		text = text[end:]
	}
	return words
}

// appendWords takes plain ASCII words between spaces as they are, and leaves the rest to the much slower segmenter.
func appendWords(words []string, text string) []string {
	done, at := 0, 0
	for field := range strings.SplitAfterSeq(text, " ") {
		word := strings.TrimRight(field, " ,.")
		if word != "" && !strings.ContainsFunc(word, func(r rune) bool { return r|0x20 < 'a' || r|0x20 > 'z' }) {
			words, done = append(appendSegments(words, text[done:at]), cut(word)), at+len(word)
		}
		at += len(field)
	}
	return appendSegments(words, text[done:])
}

// appendSegments follows the rules of Unicode (UAX #29). File names, addresses and the like, which
// those rules keep whole, are broken at their punctuation as well.
func appendSegments(words []string, text string) []string {
	if text == "" || text == " " {
		return words
	}
	s := segment.NewWordSegmenterDirect([]byte(text))
	for s.Segment() {
		switch s.Type() {
		case segment.None:
		case segment.Number:
			words = append(words, cut(s.Text()))
		default:
			for part := range strings.FieldsFuncSeq(s.Text(), func(r rune) bool { return r == '.' || r == '_' || r == ':' }) {
				words = append(words, cut(part))
			}
		}
	}
	return words
}

// appendBigrams stands in for a dictionary: each pair of neighbouring characters counts as a word,
// and so does each character that can be a word by itself.
func appendBigrams(words []string, text string) []string {
	var starts []int
	for i, r := range text {
		if i == 0 || !unicode.IsMark(r) {
			starts = append(starts, i)
		}
	}
	starts = append(starts, len(text))
	for i, start := range starts[:len(starts)-1] {
		if r, _ := utf8.DecodeRuneInString(text[start:]); len(starts) == 2 || unicode.In(r, unicode.Han, unicode.Hangul) {
			words = append(words, strings.Clone(cut(text[start:starts[i+1]])))
		}
		if i+2 < len(starts) {
			words = append(words, strings.Clone(cut(text[start:starts[i+2]])))
		}
	}
	return words
}

func cut(word string) string { return shorten.Bytes(word, maxWord, "") }

// plainLetters covers the letters that Unicode does not decompose.
var plainLetters = strings.NewReplacer("’", "'", "ı", "i", "ł", "l", "ø", "o", "đ", "d", "ß", "ss", "æ", "ae", "œ", "oe", "ς", "σ", "ё", "е")

// plain returns a word in lower case, without the accents and vowel points that people leave out.
func plain(word string) string {
	word = strings.ToLower(word)
	if len(word) == utf8.RuneCountInString(word) {
		return word
	}
	word = plainLetters.Replace(word)
	if first, _ := utf8.DecodeRuneInString(word); !unicode.In(first, unicode.Latin, unicode.Greek, unicode.Hebrew) {
		return word
	}
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFD.String(word))
}

// stem returns the term under which the forms of a plain word are found. Notes are too short to
// tell their language, so the script chooses the stemmer, and spelling.go finds the forms it misses.
func stem(word string) string {
	if base, is := irregular[word]; is {
		word = base
	}
	if digits, is := numbers[word]; is {
		return digits
	}
	env := snowballstem.NewEnv(word)
	switch first, _ := utf8.DecodeRuneInString(word); {
	case unicode.Is(unicode.Cyrillic, first):
		russian.Stem(env)
	case unicode.Is(unicode.Arabic, first):
		arabic.Stem(env)
	case first < utf8.RuneSelf:
		english.Stem(env)
	}
	return env.Current()
}

// termsOf counts the terms of a document, and returns its length in words.
func (x *Index) termsOf(d Document) (counts map[string]int, length float64) {
	counts = make(map[string]int, min(len(d.Text)/8, 1024))
	for _, text := range append([]string{d.Text}, d.About...) {
		for _, word := range split(normalize(text)) {
			counts[x.stem(word)]++
			length++
		}
	}
	if !d.At.IsZero() {
		counts[monthTerm(d.At.Month())] = 1
		counts[yearTerm(d.At.Year())] = 1
	}
	return counts, length
}

// stem returns the term of a word as it was written. Most words have been seen before.
func (x *Index) stem(word string) string {
	term, seen := x.stems[word]
	if !seen {
		if len(x.stems) >= maxStems {
			clear(x.stems)
		}
		word = strings.Clone(word) // or it would keep its whole document in memory
		term = stem(plain(word))
		x.stems[word] = term
	}
	return term
}
