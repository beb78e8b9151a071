// Package units parses durations, sizes, counts, times and the like as people type them. Flags,
// files and routes all use it, so a value that works in one works in all.
//
// Ambiguous input, such as 1M, 1,5h or 01/02/2026, is an error rather than a
// guess. Every error says what to write instead. All functions are pure.
package units

import (
	"fmt"
	"math/big"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ParseError describes a value that could not be parsed.
type ParseError struct {
	Value string
	Kind  string // such as "duration" or "size"
	Fix   string // what to write instead
}

func (e *ParseError) Error() string {
	return fmt.Sprintf("%.80q is not a %s; %s", e.Value, e.Kind, e.Fix)
}

const (
	day = 24 * time.Hour

	// number is an unsigned decimal. Its length is bounded to keep the arithmetic cheap.
	number = `(\d{1,30}(?:\.\d{0,30})?|\.\d{1,30})`
)

var (
	durationTerm = lazy.Regexp(`^` + number + ` ?(\pL+)(?:,? and |, | )?`)
	isoDuration  = lazy.Regexp(`^(?i)P(?:` + number + `W)?(?:` + number + `D)?(?:T(?:` + number + `H)?(?:` + number + `M)?(?:` + number + `S)?)?$`)
)

// Duration parses a duration such as 90s, 1d12h, "10 minutes" or PT30S. It
// accepts whatever time.ParseDuration does, including zero and negative values.
// A day is 24 hours.
func Duration(s string) (time.Duration, error) {
	rest := squeeze(s)
	if d, err := time.ParseDuration(rest); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(rest, "-")
	rest = fromISO(rest)
	total := new(big.Int)
	for first := true; first || rest != ""; first = false {
		term := durationTerm.FindStringSubmatch(rest)
		if term == nil {
			return 0, &ParseError{s, "duration", "write a number and a unit, such as 500ms, 30s or 10m"}
		}
		unit := durationUnit(term[2])
		if unit == 0 {
			return 0, &ParseError{s, "duration", "use the units ms, s, m (minutes), h, d and w"}
		}
		total.Add(total, scale(term[1], int64(unit)))
		rest = rest[len(term[0]):]
	}
	if negative {
		total.Neg(total)
	}
	if !total.IsInt64() {
		return 0, &ParseError{s, "duration", "write a shorter one"}
	}
	return time.Duration(total.Int64()), nil
}

// fromISO rewrites an ISO 8601 duration in our own units, and returns other text as it is.
func fromISO(s string) string {
	parts := isoDuration.FindStringSubmatch(s)
	if parts == nil {
		return s
	}
	var b strings.Builder
	for i, unit := range []string{"w", "d", "h", "m", "s"} {
		if parts[i+1] != "" {
			b.WriteString(parts[i+1] + unit)
		}
	}
	return b.String()
}

// durationUnit returns the length of a unit, or 0 if it has no fixed one.
func durationUnit(name string) time.Duration {
	if name == "M" { // a month to systemd and Grafana
		return 0
	}
	switch strings.ToLower(name) {
	case "ns":
		return time.Nanosecond
	case "us", "µs", "μs":
		return time.Microsecond
	case "ms", "msec", "millisecond", "milliseconds":
		return time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		return time.Second
	case "m", "min", "mins", "minute", "minutes":
		return time.Minute
	case "h", "hr", "hrs", "hour", "hours":
		return time.Hour
	case "d", "day", "days":
		return day
	case "w", "wk", "week", "weeks":
		return 7 * day
	}
	return 0
}

// scale returns decimal times unit, rounded down. The caller has matched decimal against number.
func scale(decimal string, unit int64) *big.Int {
	r, _ := new(big.Rat).SetString(decimal)
	r.Mul(r, big.NewRat(unit, 1))
	return new(big.Int).Quo(r.Num(), r.Denom())
}

// squeeze trims s and turns each run of white space, including no-break spaces, into one space.
func squeeze(s string) string { return strings.Join(strings.Fields(s), " ") }
