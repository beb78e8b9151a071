package units

import (
	"math"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxCount keeps a count exact as a float64.
const maxCount = 1e15

var (
	// amountPattern matches 2000000, 2_000_000, 2,000,000, 2e6 and 2M, in lower case. A decimal comma does not match.
	amountPattern = lazy.Regexp(`^([1-9]\d{0,2}(?:[, ]\d{3})+|[\d_]*)(\.\d*)?(e[+-]?\d+)? ?([kmb]?)$`)
	// dottedPattern matches 500.000, whose dot separates thousands in much of the world.
	dottedPattern = lazy.Regexp(`^([1-9]\d{0,2})\.(\d{3})$`)

	groupMarks = strings.NewReplacer(",", "", " ", "", "_", "")
	exponents  = map[string]string{"k": "e3", "m": "e6", "b": "e9"}
)

// Amount parses an unsigned number such as 0.25, 2000, 2,000, 2_000, 2e3 or 2k. A dot is always a decimal point.
func Amount(s string) (float64, bool) {
	m := amountPattern.FindStringSubmatch(strings.ToLower(strings.TrimSpace(s)))
	if m == nil {
		return 0, false
	}
	value, err := strconv.ParseFloat(groupMarks.Replace(m[1])+m[2]+m[3]+exponents[m[4]], 64)
	return value, err == nil
}

// Count parses a whole number that is written in digits with an optional sign, or as an Amount.
// It refuses 1.000, which is one to some people and a thousand to others.
func Count(s string) (int, error) {
	if n, err := strconv.Atoi(s); err == nil {
		return n, nil
	}
	if m := dottedPattern.FindStringSubmatch(strings.TrimSpace(s)); m != nil {
		fix := "the dot is ambiguous, so write " + m[1] + m[2]
		if m[2] == "000" {
			fix += " or " + m[1]
		}
		return 0, &ParseError{s, "whole number", fix}
	}
	switch value, ok := Amount(s); {
	case !ok || value != math.Trunc(value):
		return 0, &ParseError{s, "whole number", "write one such as 45, 2,000 or 32k"}
	case value > min(maxCount, math.MaxInt):
		return 0, &ParseError{s, "whole number", "write a smaller one"}
	default:
		return int(value), nil
	}
}
