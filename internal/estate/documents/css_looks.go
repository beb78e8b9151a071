package documents

import (
	"cmp"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A look is a set of the styles that change what text means. Only one property decides each, so they cascade as bits.
type look uint32

const (
	undisplayed look = 1 << iota
	invisible
	ownLine   // it may stand on a line of its own
	container // each of its children is a box of its own
	struckOut
	notStruck
	superscript
	generated // text that a style adds
	seeThrough
	tiny
	offLeft
	offTop
	outdented
	clamped
	fixedHeight
	limitedHeight
	clipped
	halfwayDown
	halfwayUp
	thin
	ruledAbove
	ruledBelow
	pictured       // its background is a picture
	paintedLetters // they show its background
	decimal
	lowerAlpha
	upperAlpha
	lowerRoman
	upperRoman
)

const (
	concealed = undisplayed | invisible
	labels    = decimal | lowerAlpha | upperAlpha | lowerRoman | upperRoman
)

// hides reports whether text may be hidden or cut off, if only at the start of an animation.
func (l look) hides() bool {
	isCutOff := l&clipped != 0 && l&(fixedHeight|limitedHeight) != 0

	return isCutOff || l&(concealed|seeThrough|tiny|offLeft|offTop|outdented|clamped) != 0
}

// crosses reports whether a box is a line at half the height of its text.
func (l look) crosses() bool {
	return l&(halfwayDown|halfwayUp) != 0 && l&(thin|ruledAbove|ruledBelow) != 0
}

var (
	zero      = lazy.Regexp(`^(0+\.?|\.0)0*(%|px|pt|r?em)?($|[/ ])`)
	offScreen = lazy.Regexp(`^-(999|\d{4})`)
	height    = lazy.Regexp(`^([\d.]+(pt|r?em)|([02-9]|\d\d+)(\.\d+)?px|0)$`) // 1px is for screen readers
	halfway   = lazy.Regexp(`^(calc\(\s*)?([3-6]\d%|0?\.[4-7]\d*em)`)
	border    = lazy.Regexp(`solid|double|dashed|dotted|var\(`)
)

// properties has the looks that each property decides, with the values that give them.
var properties = map[string]map[look]*lazy.Pattern{
	"display": {
		undisplayed: lazy.Regexp(`^none$`),
		ownLine:     lazy.Regexp(`^(block|flex|grid|list-item|table)`),
		container:   lazy.Regexp(`flex|grid`),
	},
	"visibility":         {invisible: lazy.Regexp(`^(hidden|collapse)$`)},
	"text-decoration":    {struckOut: lazy.Regexp(`line-through`), notStruck: lazy.Regexp(`^(none|underline)$`)},
	"vertical-align":     {superscript: lazy.Regexp(`^super$`)},
	"content":            {generated: lazy.Regexp(`counter|attr\(|^[^(]*["'][^"'\\]*[\pL\pN\pS][^"']*["']|\\27|\\20ac`)},
	"opacity":            {seeThrough: zero},
	"font-size":          {tiny: zero},
	"left":               {offLeft: offScreen},
	"top":                {offTop: offScreen, halfwayDown: halfway},
	"bottom":             {halfwayUp: halfway},
	"text-indent":        {outdented: offScreen},
	"-webkit-line-clamp": {clamped: lazy.Regexp(`^\d|^var\(`)},
	"height":             {fixedHeight: height, thin: lazy.Regexp(`^([1-4]px|0?\.\d+r?em)$`)},
	"max-height":         {limitedHeight: height},
	"overflow":           {clipped: lazy.Regexp(`hidden|clip`)},
	"border-top":         {ruledAbove: border},
	"border-bottom":      {ruledBelow: border},
	"background-image":   {pictured: lazy.Regexp(`(url|gradient)\(`)},
	"background-clip":    {paintedLetters: lazy.Regexp(`text`)},
	"list-style": {
		decimal:    lazy.Regexp(`decimal`),
		lowerAlpha: lazy.Regexp(`lower-(alpha|latin)`),
		upperAlpha: lazy.Regexp(`upper-(alpha|latin)`),
		lowerRoman: lazy.Regexp(`lower-roman`),
		upperRoman: lazy.Regexp(`upper-roman`),
	},
}

// synonyms has the properties that decide the same looks as another.
var synonyms = map[string]string{
	"text-decoration-line":    "text-decoration",
	"font":                    "font-size",
	"list-style-type":         "list-style",
	"background":              "background-image",
	"-webkit-background-clip": "background-clip",
	"overflow-y":              "overflow",
	"line-clamp":              "-webkit-line-clamp",
}

// An effect is what some declarations do to an element. Its look has only bits that it decides.
type effect struct {
	look, decides look
	maybe         look // what a value that could not be judged may give

	ink, ground string // values as they are written, or "" if none is
}

// A block is what the declarations between two braces do.
type block struct{ normal, important effect }

func (b *block) effect(important bool) effect {
	if important {
		return b.important
	}

	return b.normal
}

// effectOf takes a declaration in lower case.
func effectOf(property, value string) (e effect) {
	isVariable := strings.Contains(value, "var(")
	for l, values := range properties[cmp.Or(synonyms[property], property)] {
		e.decides |= l
		switch {
		case isVariable && l&(concealed|seeThrough) != 0: // most sites take their sizes from variables, but not these
			e.maybe |= l
		case values.MatchString(value):
			e.look |= l
		}
	}

	switch property {
	case "color":
		e.ink = value
	case "background", "background-color":
		e.ground = value
	}

	return e
}

// over returns the effect of some declarations after weaker ones.
func (e effect) over(weaker effect) effect {
	return effect{
		look:    e.look | weaker.look&^e.decides,
		maybe:   e.maybe | weaker.maybe&^e.decides,
		decides: e.decides | weaker.decides,
		ink:     cmp.Or(e.ink, weaker.ink),
		ground:  cmp.Or(e.ground, weaker.ground),
	}
}
