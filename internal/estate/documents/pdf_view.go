package documents

import (
	"iter"
	"math"
	"slices"
	"unicode"
	"unicode/utf8"
)

const (
	faint         = 12  // between two colours, out of 255; thin letters in a pale grey are above it
	distinct      = 64  // likewise
	minTextPixels = 3   // of a font's size; nobody reads smaller text
	maxBlank      = 1.0 // within a word, as a multiple of the font's size
	maxSamples    = 50  // along the font's size, however large that is
	minDetail     = 200 // edges in a picture; a few words have as many
)

// A view has what a page should show, according to its text and its drawing.
type view struct {
	page       loadedPage
	number     int
	bounds     box
	words      []word
	background box    // around the pictures that have text on them
	idle       []bool // for each picture, whether it touches no text and so need not be unpacked
	recognised bool   // it is a scan with the invisible text of OCR
}

// A word is the place of a piece that has letters or digits, or of a sign that may be part of a number.
type word struct {
	span
	style
	digits int
	isSign bool
}

func newView(page loadedPage, number int, d *drawing, pieces []piece, background box) view {
	v := view{page: page, number: number, bounds: d.page, words: wordsOn(d.page, pieces), background: background, recognised: d.isRecognised()}
	for _, picture := range d.pictures {
		v.idle = append(v.idle, amountOn(picture, pieces) == 0)
	}

	return v
}

func wordsOn(page box, pieces []piece) (words []word) {
	for i, p := range pieces {
		w := word{span: p.span, style: p.style}
		if p.isNumber() {
			w.digits = utf8.RuneCountInString(p.text)
		}

		beforeNumber := i+1 < len(pieces) && pieces[i+1].isNumber() && pieces[i+1].follows == afterText
		mayBeMinus := slices.Contains([]string{"-", "−", "–"}, p.text)
		w.isSign = mayBeMinus || beforeNumber && slices.Contains([]string{".", ",", ":", "/"}, p.text)

		if (p.isWord() || w.isSign) && p.isOn(page) {
			words = append(words, w)
		}
	}

	return words
}

// isWord leaves out modifier letters, which some programs draw as accents over other letters.
func (p piece) isWord() bool { return beginsWord(p.text) && !unicode.Is(unicode.Lm, firstRune(p.text)) }

// samples returns places along a span, from its start. Their number is bounded whatever a document gives as its lengths.
func (s span) samples(step float64) iter.Seq[float64] {
	const most = 4096
	step = max(step, s.length()/most)

	return func(yield func(float64) bool) {
		for i := 0.0; i <= most && i*step <= s.length(); i++ {
			if !yield(s.from + i*step) {
				return
			}
		}
	}
}

// A raster is a rendered page.
type raster struct {
	pixels        []byte // four bytes each, from the top left
	width, height int
	bounds        box
	scale         float64 // pixels for each point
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
		if v.recognised { // OCR places a single character only roughly
			return w.length() >= w.size && !w.isShown(pixel, hasInk)
		}

		return slices.ContainsFunc(w.parts(), func(part word) bool { return !part.isShown(pixel, hasInk) })
	}

	return map[flaw]bool{
		coveredText:  slices.ContainsFunc(v.words, isHidden),
		struckText:   !v.recognised && slices.ContainsFunc(v.words, behind.strikes),
		unreadFigure: behind.hasDetail(v.background),
	}
}

// parts divides a number into its digits, since hiding one of them changes its value.
func (w word) parts() []word {
	parts := slices.Repeat([]word{w}, max(w.digits, 1))
	width := w.length() / float64(len(parts))
	for i := range parts {
		parts[i].span = span{w.from + float64(i)*width, w.from + float64(i+1)*width}
	}

	return parts
}

// isShown reports whether a word has ink all along it, at the height that all letters share.
func (w word) isShown(pixel float64, hasInk func(turns int, x, y float64) bool) bool {
	if w.size < minTextPixels*pixel {
		return false
	}

	step := max(pixel, w.size/maxSamples)
	stride := max(min(step, w.length()/8), pixel/8) // finer for a narrow character, but never zero
	margin := min(pixel, w.length()/4)              // its neighbours may reach into it
	heights := span{w.baseline + pixel, w.baseline + 0.55*w.size}
	if w.isSign { // a point stands on the baseline
		heights.from = w.baseline - pixel
	}

	inked := false
	lastInk := w.from

	for x := range (span{w.from + margin, w.to - margin}).samples(stride) {
		if x-lastInk > maxBlank*w.size {
			return false
		}

		for y := range heights.samples(step) {
			if hasInk(w.turns, x, y) {
				inked = true
				lastInk = x

				break
			}
		}
	}

	return inked && w.to-lastInk <= maxBlank*w.size
}

// strikes reports whether a thin line runs through a word, whatever shape or picture it is a part of. It may slant.
func (r raster) strikes(w word) bool {
	step := max(1/r.scale, w.size/maxSamples)
	clearance := max(2/r.scale, w.size/6)
	middle := (w.from + w.to) / 2

	isOnLine := func(x, y float64) bool {
		line := r.at(w.turns, x, y)

		return min(line.distance(r.at(w.turns, x, y+clearance)), line.distance(r.at(w.turns, x, y-clearance))) >= distinct
	}
	runsThrough := func(y, rise float64) bool {
		for _, along := range []float64{-0.44, 0.44, -0.3, 0.3, -0.15, 0.15} { // of its length, from its middle
			if !isOnLine(middle+along*w.length(), y+along*rise) {
				return false
			}
		}

		return true
	}

	for y := range (span{w.baseline + 0.2*w.size, w.baseline + 0.55*w.size}).samples(step) {
		if !isOnLine(middle, y) {
			continue
		}

		for rise := range (span{0, w.size}).samples(step / 2) {
			if runsThrough(y, rise) || runsThrough(y, -rise) {
				return true
			}
		}
	}

	return false
}

// hasDetail reports whether a picture has enough edges for words, away from the page's head and foot.
func (r raster) hasDetail(picture box) bool {
	part := picture.within(r.bounds.body())
	pixel := 1 / r.scale
	edges := 0

	for y := range part.y.samples(pixel) {
		for x := range (span{part.x.from + pixel, part.x.to - 2*pixel}).samples(pixel) {
			if r.at(0, x, y).distance(r.at(0, x+pixel, y)) >= distinct {
				edges++
			}
		}
	}

	return edges >= minDetail
}
