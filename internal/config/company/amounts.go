package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	// dotted matches an amount such as 500.000, whose dot separates thousands in much of the world.
	dotted = lazy.Regexp(`^(?i)[$ ]*([1-9]\d{0,2})\.(\d{3})[$ ]*(?:usd)? *$`)
	// stringOrWord matches the names and numbers of an expression, and its strings and comments as a whole.
	stringOrWord = lazy.Regexp(`"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|//.*|[\w.]+`)
	// counted matches the paths of amounts that are whole numbers.
	counted = lazy.Regexp(`^(company|roles\[\d+\])\.(budget\.(tokens|turns)\.\w+|loop_limit)$`)
)

// refuseDottedCounts refuses a count such as 500.000, which would be read as 500. Nobody writes 500 like that.
func refuseDottedCounts(root strictyaml.Place) {
	root.EachScalar(func(n strictyaml.Place, text string) {
		// Other decimals are refused already, since they are not whole.
		if m := dotted.FindStringSubmatch(text); m != nil && m[2] == "000" && counted.MatchString(n.Path()) {
			n.Refuse(strictyaml.Quote(text)+" is ambiguous", "write "+m[1]+m[2]+" or "+m[1])
		}
	})
}

// warnOfDottedDollars warns of a budget such as 1.500. It is not refused, because it may well mean $1.50.
func warnOfDottedDollars(fields strictyaml.Map) {
	budget, ok := fields.Get("budget")
	if !ok {
		return
	}
	budget.EachScalar(func(n strictyaml.Place, text string) {
		if strings.Contains(n.Path(), ".usd.") {
			warnOfDotted(n, text)
		}
	})
}

// warnOfDottedLiterals warns of numbers such as 1.500 in an expression or a schema. Factors such as 1.075 are usual there,
// so only a needless 0 at the end raises a doubt.
func warnOfDottedLiterals(n strictyaml.Place, source string) {
	for _, text := range stringOrWord.FindAllString(source, -1) {
		if strings.HasSuffix(text, "0") {
			warnOfDotted(n, text)
		}
	}
}

func warnOfDotted(n strictyaml.Place, text string) {
	m := dotted.FindStringSubmatch(text)
	if m == nil {
		return
	}

	decimal := strings.TrimSuffix(m[1]+"."+m[2], "0")
	if !strings.HasSuffix(m[2], "0") {
		decimal += "0"
	}
	n.Warn(strictyaml.Quote(text)+" is ambiguous, and is read with a decimal point", "write "+m[1]+m[2]+" or "+decimal)
}
