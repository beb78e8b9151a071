package units_test

import (
	"strconv"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/seat-tenure/tenure/internal/lib/units"
)

func TestDuration(t *testing.T) {
	for want, inputs := range map[time.Duration][]string{
		0:                {"0", "0d"},
		30 * time.Second: {"30s", "30 S", " 30 seconds\n", "30\u00a0sec", "PT30S", ".5min", "030 secs"},
		90 * time.Minute: {"1h30m", "1h 30m", "1.5 hours", "1 hour and 30 minutes", "1 hr, 30 min", "PT1H30M"},
		36 * time.Hour:   {"1d12h", "1.5d", "P1DT12H"},
		336 * time.Hour:  {"2w", "14 days", "P2W"},
		-24 * time.Hour:  {"-1d"},
	} {
		for _, s := range inputs {
			if got, err := units.Duration(s); got != want || err != nil {
				t.Errorf("Duration(%q) = %v, %v; want %v", s, got, err, want)
			}
		}
	}
	for _, s := range []string{"", "30", "d", "1M", "P1M", "P", "PT", "1 month", "1y", "1,5h", "1 000s", "1h30", "1:30", "999999d", "--1d"} {
		if got, err := units.Duration(s); err == nil {
			t.Errorf("Duration(%q) = %v, want an error", s, got)
		}
	}
}

func TestSize(t *testing.T) {
	for want, inputs := range map[int64][]string{
		512:     {"512", "512B", "512 bytes", "0.5k", "0512"},
		100_000: {"100KB", "100 kB", "0.1mb"},
		2 << 30: {"2G", "2g", "2Gi", "2\u00a0GiB", "2048m"},
		1e12:    {"1TB"},
	} {
		for _, s := range inputs {
			if got, err := units.Size(s); got != want || err != nil {
				t.Errorf("Size(%q) = %v, %v; want %v", s, got, err, want)
			}
		}
	}
	for _, s := range []string{"", "GB", "-1G", "1,5G", "1.000", "2X", "99999999999T"} {
		if got, err := units.Size(s); err == nil {
			t.Errorf("Size(%q) = %v, want an error", s, got)
		}
	}
}

func TestTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 3, 2, 8, 0, 0, 0, berlin)
	for want, inputs := range map[string][]string{
		"2026-03-02T07:00:00Z":    {"now", "08:00", "today 8am"},
		"2026-03-02T06:59:00Z":    {"1m", "1m ago", "1 minute ago", "-1m"},
		"2026-03-01T07:00:00Z":    {"1d"},
		"2026-03-03T07:00:00Z":    {"in 1d", "tomorrow 8:00"},
		"2026-02-28T23:00:00Z":    {"2026-03-01", "2026/3/1", "Yesterday"},
		"2026-03-01T08:00:00.25Z": {"2026-03-01T08:00:00.25Z"},
		"2026-03-01T08:00:00Z": {
			"09:00", "9:00 AM", "08:00Z", "yesterday at 9:00", "2026-03-01 09:00", "2026-03-01t08:00z", "2026-03-01 08:00:00 UTC",
			"2026-03-01 08:00 GMT", "2026-03-01T13:30:00+05:30", "2026-03-01 03:00-05", "2026-03-01 09:00:00 +0100 CET",
		},
	} {
		for _, s := range inputs {
			if got, err := units.PastTime(s, now); got.UTC().Format(time.RFC3339Nano) != want || err != nil {
				t.Errorf("PastTime(%q) = %v, %v; want %v", s, got.UTC(), err, want)
			}
		}
	}
	if got, err := units.Time("09:00", now); !got.Equal(now.Add(time.Hour)) {
		t.Errorf("Time(09:00) = %v, %v; want today's", got, err)
	}
	for _, s := range []string{"", "0", "9", "Z", "01/02/2026", "2026-02-30", "25:00", "09:00 CST", "2026-03-29 02:30", "2026-10-25 02:30"} {
		if got, err := units.Time(s, now); err == nil {
			t.Errorf("Time(%q) = %v, want an error", s, got)
		}
	}
}

// FuzzUnits checks that the standard library's formats keep their meaning, and that sizes round-trip.
func FuzzUnits(f *testing.F) {
	for _, s := range []string{"1h30m", "1. d", "P1DT2H", "2 GiB", "2026-03-01T09:00:00+01:00"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		d, err := units.Duration(s)
		if want, stdErr := time.ParseDuration(s); stdErr == nil && (err != nil || d != want) {
			t.Errorf("Duration(%q) = %v, %v; want %v", s, d, err, want)
		}
		at, err := units.Time(s, time.Unix(1e9, 0))
		if want, stdErr := time.Parse(time.RFC3339, s); stdErr == nil && (err != nil || !at.Equal(want)) {
			t.Errorf("Time(%q) = %v, %v; want %v", s, at, err, want)
		}
		if size, err := units.Size(s); err == nil {
			if again, err := units.Size(strconv.FormatInt(size, 10)); again != size || err != nil {
				t.Errorf("Size(%q) = %d, which reads back as %d, %v", s, size, again, err)
			}
		}
	})
}
