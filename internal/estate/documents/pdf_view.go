package documents

import (
	"cmp"
	"math"
	"slices"
	"unicode"
)

// Differences between two colours, out of 255.
const (
	faint    = 12 // thin letters in a pale grey are above it
	distinct = 64
)

const (
	minTextPixels = 3   // of a font's size; nobody reads smaller text
	maxBlank      = 1.0 // within a word, as a multiple of the font's size
	maxSamples    = 50  // along the font's size, however large that is
	minDetail     = 200 // edges in a picture; a few words have as many
)

// A view has what a page should show, according to its text and its drawing.
type view struct {
	page        loadedPage
	number      int
	bounds      box
	words       []word
	backgrounds []box  // pictures with text on them
	idle        []bool // for each picture, whether it touches no text and so need not be unpacked
	recognised  bool   // it is a scan with the invisible text of OCR
}

// A word is the place of a piece that has letters or digits.
type word struct {
	span
	style
}

func newView(page loadedPage, number int, d *drawing, pieces []piece) view {
	v := view{page: page, number: number, bounds: d.page, words: wordsIn(pieces), recognised: d.isRecognised()}
	for _, picture := range d.pictures {
		v.idle = append(v.idle, amountOn(picture, pieces) == 0)
	}

	return v
}

func wordsIn(pieces []piece) (words []word) {
	for _, p := range pieces {
		if p.isWord() {
			words = append(words, word{p.span, p.style})
		}
	}

	return words
}

// isWord leaves out modifier letters, which some programs draw as accents over other letters.
func (p piece) isWord() bool { return beginsWord(p.text) && !unicode.Is(unicode.Lm, firstRune(p.text)) }

// A raster is a rendered page.
type raster struct {
	pixels        []byte // four bytes each, from the top left
	width, height int
	bounds        box
	scale         float64 // pixels for each point
}

type colour [3]byte

func (c colour) distance(o colour) (most int) {
	for i := range c {
		most = max(most, int(c[i])-int(o[i]), int(o[i])-int(c[i]))
	}

	return most
}

// at returns the colour at a place that is measured with the page turned by some quarters. Beside the page it is black.
func (r raster) at(turns int, x, y float64) colour {
	place := box{span{x, x}, span{y, y}}.turned((4 - turns) % 4)
	column := math.Floor((place.x.from - r.bounds.x.from) / r.bounds.x.length() * float64(r.width))
	row := math.Floor((r.bounds.y.to - place.y.from) / r.bounds.y.length() * float64(r.height))

	onPage := column >= 0 && column < float64(r.width) && row >= 0 && row < float64(r.height)
	if !onPage {
		return colour{}
	}

	return colour(r.pixels[4*(int(row)*r.width+int(column)):])
}

// flaws compares the page as it is shown with what is behind its text.
func (v view) flaws(shown, behind raster) map[flaw]bool {
	pixel := 1 / shown.scale

	hasInk := func(turns int, x, y float64) bool {
		if v.recognised { // only an edge tells a letter of the scan from a box that covers it
			return shown.at(turns, x, y).distance(shown.at(turns, x+pixel, y)) >= faint
		}

		return shown.at(turns, x, y).distance(behind.at(turns, x, y)) >= faint
	}

	isHidden := func(w word) bool {
		mayMissItsInk := v.recognised && w.length() < w.size // OCR places a single letter only roughly

		return !mayMissItsInk && !w.isShown(pixel, hasInk)
	}

	return map[flaw]bool{
		coveredText:  slices.ContainsFunc(v.words, isHidden),
		struckText:   !v.recognised && slices.ContainsFunc(v.words, behind.strikes),
		unreadFigure: slices.ContainsFunc(v.backgrounds, behind.hasDetail),
	}
}

// isShown reports whether a word has ink all along it, at the height that all letters share.
func (w word) isShown(pixel float64, hasInk func(turns int, x, y float64) bool) bool {
	if w.size < minTextPixels*pixel {
		return false
	}

	step := max(pixel, w.size/maxSamples)
	margin := min(pixel, w.length()/4) // its neighbours may reach into it
	inked := false
	lastInk := w.from

	for x := w.from + margin; x <= w.to-margin && x-lastInk <= maxBlank*w.size; x += step {
		for y := w.baseline + pixel; y <= w.baseline+0.55*w.size; y += step {
			if hasInk(w.turns, x, y) {
				inked = true
				lastInk = x

				break
			}
		}
	}

	return inked && w.to-lastInk <= maxBlank*w.size
}

// strikes reports whether a thin line runs through a word, whatever shape or picture it is a part of.
func (r raster) strikes(w word) bool {
	step := max(1/r.scale, w.size/maxSamples)
	clearance := max(2/r.scale, w.size/6)

	runsThrough := func(y float64) bool {
		const samples = 8

		for i := range samples {
			x := w.from + w.length()*(float64(i)+0.5)/samples
			line := r.at(w.turns, x, y)
			if min(line.distance(r.at(w.turns, x, y+clearance)), line.distance(r.at(w.turns, x, y-clearance))) < distinct {
				return false
			}
		}

		return true
	}

	for y := w.baseline + 0.2*w.size; y <= w.baseline+0.5*w.size; y += step {
		if runsThrough(y) {
			return true
		}
	}

	return false
}

// hasDetail reports whether a picture has enough edges for words, away from the page's head and foot.
func (r raster) hasDetail(picture box) bool {
	part := picture.within(r.bounds.body())
	pixel := 1 / r.scale
	edges := 0

	for y := part.y.from; y < part.y.to && edges < minDetail; y += pixel {
		for x := part.x.from + pixel; x < part.x.to-2*pixel; x += pixel {
			if r.at(0, x, y).distance(r.at(0, x+pixel, y)) >= distinct {
				edges++
			}
		}
	}

	return edges >= minDetail
}

// hasOverprint reports whether a word stands on another, as when a new price is put on a white box over the old one.
// Then the upper word's ink would pass for that of the lower. It is not sure of a page with too many pairs.
func hasOverprint(pieces []piece) (found, sure bool) {
	words := slices.DeleteFunc(slices.Clone(pieces), func(p piece) bool { return !p.isWord() })
	slices.SortFunc(words, func(a, b piece) int {
		return cmp.Or(cmp.Compare(a.turns, b.turns), cmp.Compare(a.baseline, b.baseline))
	})

	pairs := 0
	for i, lower := range words {
		for _, upper := range words[i+1:] {
			if upper.turns != lower.turns || upper.baseline > lower.baseline+lower.size/3 {
				break
			}
			if lower.liesUnder(upper) {
				return true, true
			}

			pairs++
		}

		if pairs > maxCrossings {
			return false, false
		}
	}

	return false, true
}

func (p piece) liesUnder(o piece) bool {
	shared := min(p.to, o.to) - max(p.from, o.from)
	isLigature := p.word == o.word && p.rightToLeft() && o.rightToLeft()

	return shared > min(p.length(), o.length())/2 && p.text != o.text && !isLigature
}
