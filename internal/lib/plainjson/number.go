package plainjson

import (
	"encoding/json"
	"strconv"
	"strings"
)

// Float returns a JSON number as a float64, and reports whether that is written with the same digits.
func Float(n json.Number) (_ float64, exact bool) {
	f, err := n.Float64()
	return f, err == nil && Scientific(strconv.FormatFloat(f, 'e', -1, 64)) == Scientific(n.String())
}

// Scientific rewrites a JSON number as its significant digits and an exponent. Unlike math/big, it does not expand
// 1e999999.
func Scientific(number string) string {
	mantissa, exponent, has := strings.Cut(strings.ToLower(number), "e")
	power, err := strconv.ParseInt(exponent, 10, 32)
	if has && err != nil {
		return number
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	all := strings.TrimLeft(whole+fraction, "-0")
	digits := strings.TrimRight(all, "0")
	if digits == "" {
		return "0"
	}
	power += int64(len(all) - len(digits) - len(fraction))
	if number[0] == '-' {
		digits = "-" + digits
	}
	return digits + "e" + strconv.FormatInt(power, 10)
}
