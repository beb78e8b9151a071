package links

import "regexp"

// TotalLabel begins the line of a notice that says how much of a rule's total is used.
const TotalLabel = "Total of the rule"

// quotedTotal matches the figures of that line. They come first in it, so mail programs do not wrap them.
var quotedTotal = regexp.MustCompile(TotalLabel + `: [\d.]+ of [\d.]+`)

// WithoutTotals removes the sums from a quoted notice. Like its link, they must not reach an agent, because they
// include what other customers have got.
func WithoutTotals(text []byte) []byte {
	if !quotedTotal.Match(text) {
		return text
	}
	return quotedTotal.ReplaceAllLiteral(text, []byte(TotalLabel+": [removed]"))
}
