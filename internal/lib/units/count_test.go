package units_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/units"
)

func TestCount(t *testing.T) {
	for text, want := range map[string]int{"0": 0, "-3": -3, "2,000": 2000, "2 000": 2000, "2_000": 2000, "2e3": 2000, "32K": 32000, "1.1k": 1100, "1.5M": 1_500_000} {
		if got, err := units.Count(text); got != want || err != nil {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"1.000": "write 1000 or 1", "1.500": "write 1500", "1,5k": "such as", "1.5": "such as", "1.000.000": "such as", "k": "such as", "": "such as", "1e30": "smaller",
	} {
		if got, err := units.Count(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %d, %v; want %q", text, got, err, want)
		}
	}
}

// The digits of a count are what we advise for earlier releases, so they must mean the same.
func FuzzCount(f *testing.F) {
	for _, seed := range []string{"2,000", "1.5M", "1.000", "9e18", "-1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := units.Count(text)
		if err != nil {
			return
		}
		if again, err := units.Count(strconv.Itoa(n)); err != nil || again != n || n < 0 && text[0] != '-' {
			t.Errorf("%q is %d, and that is %d, %v", text, n, again, err)
		}
	})
}
