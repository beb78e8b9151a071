package retryafter_test

import (
	"math"
	"net/http"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retryafter"
)

var now = time.Date(2026, 3, 2, 10, 0, 0, 0, time.UTC)

var headers = []struct {
	after, date string
	want        time.Duration
	ok          bool
}{
	{"20", "", 20 * time.Second, true},
	{"1.5", "", 1500 * time.Millisecond, true},
	{"0", "", 0, true},
	{"-5", "", 0, true},
	{"3601", "", time.Hour, true},
	{"1e999", "", time.Hour, true},
	{"Mon, 02 Mar 2026 10:01:00 GMT", "", time.Minute, true},
	{"Mon, 02 Mar 2026 10:01:00 GMT", "Mon, 02 Mar 2026 09:59:00 GMT", 2 * time.Minute, true},
	{"Mon, 02 Mar 2026 10:01:00 GMT", "today", time.Minute, true},
	{"Mon, 02 Mar 2026 09:00:00 GMT", "", 0, true},
	{"Fri, 31 Dec 9999 23:59:59 GMT", "", time.Hour, true},
	{"", "", 0, false},
	{"soon", "", 0, false},
	{"NaN", "", 0, false},
}

func TestParse(t *testing.T) {
	for _, c := range headers {
		got, ok := retryafter.Parse(http.Header{"Retry-After": {c.after}, "Date": {c.date}}, now, time.Hour)
		if got != c.want || ok != c.ok {
			t.Errorf("%q on %q: got %v, %t; want %v, %t", c.after, c.date, got, ok, c.want, c.ok)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range headers {
		f.Add(c.after, c.date, int64(time.Hour))
		f.Add(c.after, c.date, int64(math.MaxInt64))
	}

	f.Fuzz(func(t *testing.T, after, date string, most int64) {
		limit := time.Duration(max(most, 0))
		got, ok := retryafter.Parse(http.Header{"Retry-After": {after}, "Date": {date}}, now, limit)
		if got < 0 || got > limit || (!ok && got != 0) {
			t.Errorf("got %v, %t with the limit %v", got, ok, limit)
		}
	})
}
