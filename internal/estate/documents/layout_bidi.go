package documents

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/bidi"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A PDF draws Arabic and Hebrew from the left, as it draws all text. PDFium turns some of it round and leaves the rest,
// so the functions in this file take the order from the places of the letters.

func isRightToLeft(r rune) bool {
	const firstHebrew = 0x590
	if r < firstHebrew {
		return false
	}

	properties, _ := bidi.LookupRune(r)
	vowelSign := properties.Class() == bidi.NSM && r < 0x900 // where the Indic scripts begin

	return properties.Class() == bidi.R || properties.Class() == bidi.AL || vowelSign
}

func (p piece) rightToLeft() bool { return isRightToLeft(firstRune(p.text)) }
func (p piece) leftToRight() bool { return unicode.IsLetter(firstRune(p.text)) && !p.rightToLeft() }
func (p piece) isNumber() bool    { return unicode.IsDigit(firstRune(p.text)) }

func mostlyRightToLeft(rows ...[]piece) bool {
	lead := 0
	for _, row := range rows {
		for _, p := range row {
			if p.rightToLeft() {
				lead += utf8.RuneCountInString(p.text)
			} else if p.leftToRight() {
				lead -= utf8.RuneCountInString(p.text)
			}
		}
	}

	return lead > 0
}

// visualOrder sorts a row from left to right.
func visualOrder(row []piece) []piece {
	row = joinLigatures(row)
	slices.SortStableFunc(row, func(a, b piece) int { return cmp.Compare(a.from+a.to, b.from+b.to) })

	// PDFium's spaces are right between letters of one direction. Around punctuation it moves them.
	for i := 1; i < len(row); i++ {
		switch {
		case !row[i-1].rightToLeft() || !row[i].rightToLeft():
			row[i].follows = separatorByGap(row[i-1], row[i])
		case row[i-1].word == row[i].word:
			row[i].follows = afterText
		default:
			row[i].follows = afterSpace
		}
	}

	return row
}

// joinLigatures makes one piece of the letters that share a glyph, since their places do not tell their order.
func joinLigatures(row []piece) (joined []piece) {
	const maxLigature = 64 // bytes
	glyphAt := map[float64]int{}

	for _, p := range row {
		i, found := glyphAt[p.origin]
		found = found && joined[i].word == p.word && len(joined[i].text) < maxLigature
		if found && p.rightToLeft() {
			joined[i].span = joined[i].union(p.span)
			joined[i].text = ligature(joined[i].text, p.text)

			continue
		}

		if p.rightToLeft() {
			glyphAt[p.origin] = len(joined)
		}
		joined = append(joined, p)
	}

	return joined
}

// backwardLigature matches what no glyph stands for: a vowel sign before its letter, or alef before lam.
var backwardLigature = lazy.Regexp(`^\pM|^[\x{622}\x{623}\x{625}\x{627}]\pM*\x{644}$`)

func ligature(letters, next string) string {
	const lam, alef = "\u0644", "\u0627"

	switch {
	case letters == lam+alef && next == lam: // the glyph for "Allah", which does begin with alef
		return alef + lam + lam
	case backwardLigature.MatchString(letters + next):
		return next + letters
	default:
		return letters + next
	}
}

var (
	// PDFium may have measured only the vowel sign, and taken the rest of its letter for a space.
	spaceBeforeVowel = lazy.Regexp(`[\pL\pM] (\x{644}\x{627}|[\p{Arabic}\p{Hebrew}])\pM`)
	// A range is read from the right and a telephone number from the left, and they look alike.
	digitGroups = lazy.Regexp(`\pN[ \p{Pd}]\pN`)
)

// matchesRightToLeft reports whether a cell with Arabic or Hebrew letters matches a pattern.
func matchesRightToLeft(lines []line, pattern *lazy.Pattern) bool {
	matches := func(c cell) bool { return strings.ContainsFunc(c.text, isRightToLeft) && pattern.MatchString(c.text) }

	return slices.ContainsFunc(lines, func(l line) bool { return slices.ContainsFunc(l.cells, matches) })
}

// readingOrder rearranges pieces that are in visual order.
func readingOrder(pieces []piece, fromRight bool) []piece {
	if fromRight || mostlyRightToLeft(pieces) {
		readFromRight(pieces)

		return pieces
	}

	// The line is read from the left, and only quotes some words from the right.
	for i := 0; i < len(pieces); i++ {
		if !pieces[i].rightToLeft() {
			continue
		}

		first := i
		for j := i; j < len(pieces) && !pieces[j].leftToRight(); j++ {
			if pieces[j].rightToLeft() {
				i = j
			}
		}
		readFromRight(pieces[first : i+1])
	}

	return pieces
}

// readFromRight reverses pieces. Numbers and Latin phrases are reversed twice, and so keep their order.
func readFromRight(pieces []piece) {
	for rest := pieces; len(rest) > 0; {
		n := leftToRightPrefix(rest)
		reversePieces(rest[:n])
		rest = rest[n:]
	}

	reversePieces(pieces)
}

// leftToRightPrefix returns how many pieces at the start are read from the left as one, such as 12.50 or Model X 3.
func leftToRightPrefix(pieces []piece) int {
	first := pieces[0]
	signed := first.text == "+" && len(pieces) > 1 && pieces[1].isNumber()
	if !first.leftToRight() && !first.isNumber() && !signed {
		return 1
	}

	n := 1
	inPhrase := false
	for i, p := range pieces {
		endsNumber := i > 0 && !inPhrase && p.follows != afterText
		if p.rightToLeft() || endsNumber || first.isRaisedAbove(p) {
			break
		}

		inPhrase = inPhrase || p.leftToRight()
		if beginsWord(p.text) || p.text == "%" && p.follows == afterText {
			n = i + 1
		}
	}

	return n
}

// reversePieces keeps each space between the same two pieces.
func reversePieces(pieces []piece) {
	before := pieces[0].follows
	slices.Reverse(pieces)
	for i := range pieces {
		pieces[i].follows, before = before, pieces[i].follows
	}
}

var (
	backwardOpening = lazy.Regexp(`(^| )[)\]][\pL\pN]`)
	backwardClosing = lazy.Regexp(`[^ ][(\[]($|[ \p{Po}])`)
	mirrorBrackets  = strings.NewReplacer("(", ")", ")", "(", "[", "]", "]", "[")
)

// orientBrackets turns brackets towards their words. Some PDFs name a bracket by its shape, and others by its meaning.
func orientBrackets(text string) string {
	text = backwardOpening.ReplaceAllStringFunc(text, mirrorBrackets.Replace)

	return backwardClosing.ReplaceAllStringFunc(text, mirrorBrackets.Replace)
}
