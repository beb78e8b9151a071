// Package retryafter reads how long a server asks its client to wait.
package retryafter

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"
)

// Parse returns the wait that the header Retry-After names, between 0 and limit. ok is false if it has neither a number of
// seconds, which may be fractional, nor a date. A date is by the server's clock, so now counts only without a header Date.
func Parse(h http.Header, now time.Time, limit time.Duration) (wait time.Duration, ok bool) {
	value := h.Get("Retry-After")
	if wait, ok := Number(value, time.Second, limit); ok {
		return wait, true
	}

	until, err := http.ParseTime(value)
	if err != nil {
		return 0, false
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date
	}

	return min(max(until.Sub(now), 0), limit), true
}

// Number reads a count of units as a wait between 0 and limit.
func Number(value string, unit, limit time.Duration) (wait time.Duration, ok bool) {
	n, err := strconv.ParseFloat(value, 64)
	if errors.Is(err, strconv.ErrSyntax) || math.IsNaN(n) {
		return 0, false
	}

	nanoseconds := max(n, 0) * float64(unit)
	if nanoseconds >= float64(limit) { // before the conversion, which could overflow
		return limit, true
	}

	return time.Duration(nanoseconds), true
}
