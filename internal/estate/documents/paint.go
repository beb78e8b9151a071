package documents

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const sameColour = "text in the colour of its background was read with the rest; check it, or delete it"

// Colours that differ by less, out of 255, are hard to tell apart. Most dark text is a little lighter than black.
const (
	alike          = 24
	alikeInTheDark = 56
)

type colour [3]byte

func (c colour) distance(o colour) (most int) {
	for i := range c {
		most = max(most, int(c[i])-int(o[i]), int(o[i])-int(c[i]))
	}

	return most
}

// A paint has the colours of text and of its background as a document names them, in lower case. One that is not set is "".
type paint struct{ ink, ground string }

const (
	unknownColour = "?"
	transparent   = "transparent"
)

// colourName bounds a name, since it is parsed again for each text.
func colourName(value string) string {
	const longest = 64
	if len(value) > longest {
		return unknownColour
	}

	return strings.ToLower(value)
}

// over returns the paint of an element within another.
func (p paint) over(outer paint) paint {
	return paint{ink: cmp.Or(p.ink, outer.ink), ground: cmp.Or(p.ground, outer.ground)}
}

// hides reports whether text cannot be told from its background. Text is black on white unless something says otherwise.
func (p paint) hides() bool {
	p = p.over(paint{ink: "black", ground: "white"})
	if p.ink == unknownColour {
		return false
	}

	ink, inkKnown := parseColour(p.ink)
	ground, groundKnown := parseColour(p.ground)
	if !inkKnown || !groundKnown {
		return p.ink == p.ground || p.ink == transparent || p.ground == "currentcolor"
	}

	return ink.distance(ground) < alike || max(ink.distance(colour{}), ground.distance(colour{})) < alikeInTheDark
}

var rgb = lazy.Regexp(`^rgba?\(\s*(\d+)[\s,]+(\d+)[\s,]+(\d+)([\s,/]+1)?\s*\)$`)

// parseColour knows only black and white by name. Other names are still equal to themselves.
func parseColour(name string) (c colour, ok bool) {
	switch name {
	case "black":
		return colour{}, true
	case "white":
		return colour{0xff, 0xff, 0xff}, true
	}

	if m := rgb.FindStringSubmatch(name); m != nil {
		for i := range c {
			n, _ := strconv.ParseUint(m[i+1], 10, 8) // a larger number becomes 255, as in a browser
			c[i] = byte(n)
		}

		return c, true
	}

	digits := strings.TrimPrefix(name, "#")
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	parts, err := hex.DecodeString(digits)
	if err != nil || len(parts) != len(c) {
		return c, false
	}

	return colour(parts), true
}
