package cron_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/cron"
)

const minutes = "2006-01-02T15:04"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestNext(t *testing.T) {
	for _, c := range []struct{ name, zone, expr, times string }{ // in UTC; the first is where to start
		{"a gap", "Europe/Berlin", "15,30 2 * * *", "2027-03-27T12:00 2027-03-28T01:00 2027-03-29T00:15"},
		{"a repeat", "Europe/Berlin", "30 2 * * *", "2027-10-30T12:00 2027-10-31T00:30 2027-11-01T01:30"},
		{"from the second pass", "Europe/Berlin", "30 2 * * *", "2027-10-31T01:10 2027-11-01T01:30"},
		{"real time", "Europe/Berlin", "30 * * * *", "2027-10-31T00:00 2027-10-31T00:30 2027-10-31T01:30 2027-10-31T02:30"},
		{"half an hour", "Australia/Lord_Howe", "15 2 * * *", "2027-10-02T00:00 2027-10-02T15:30 2027-10-03T15:15"},
		{"no midnight", "America/Santiago", "0 0 * * *", "2027-09-04T12:00 2027-09-05T04:00 2027-09-06T03:00"},
		{"day or weekday", "", "0 0 13 * FRI", "2027-01-07T00:00 2027-01-08T00:00 2027-01-13T00:00 2027-01-15T00:00"},
		{"a step restricts", "", "0 0 1-2 * */7", "2027-01-01T00:00 2027-01-02T00:00 2027-01-03T00:00 2027-01-10T00:00"},
		{"hourly", "", "@hourly", "2027-01-01T00:00 2027-01-01T01:00"},
		{"daily", "Europe/Berlin", "@Daily", "2027-01-01T00:00 2027-01-01T23:00 2027-01-02T23:00"},
		{"weekly", "", "@weekly", "2027-01-01T00:00 2027-01-03T00:00 2027-01-10T00:00"},
		{"monthly", "", "@monthly", "2027-01-01T00:00 2027-02-01T00:00"},
		{"yearly", "", "@yearly", "2027-01-01T00:00 2028-01-01T00:00"},
		{"7 is Sunday", "", "0 0 * * 7", "2027-01-01T00:00 2027-01-03T00:00"},
		{"whole steps", "", "*/60 */24 1 */12 *", "2027-01-01T00:00 2028-01-01T00:00"},
		{"full names", "", "0 0 * March Saturday-Sunday", "2027-01-01T00:00 2027-03-06T00:00 2027-03-07T00:00 2027-03-13T00:00"},
		{"a step across Sunday", "", "0 0 * * fri-mon/2", "2027-01-05T00:00 2027-01-08T00:00 2027-01-10T00:00 2027-01-11T00:00"},
		{"from hour 24", "", "0 24-1 * * *", "2027-01-01T12:00 2027-01-02T00:00 2027-01-02T01:00 2027-01-03T00:00"},
		{"leap days", "Europe/Berlin", "0 1 29 2 *", "2095-01-01T00:00 2096-02-29T00:00 2104-02-29T00:00"},
	} {
		times, want := must(cron.Parse(c.expr, must(cron.Zone(c.zone)))), strings.Fields(c.times)
		for i, next := range want[1:] {
			if got := times.Next(must(time.Parse(minutes, want[i]))).Format(minutes); got != next {
				t.Errorf("%s: after %s comes %s, want %s", c.name, want[i], got, next)
			}
		}
	}
}

func TestEveryCountsFromTheEpoch(t *testing.T) {
	for _, seconds := range []int64{5, 7, 11 * 60, 7 * 86400} {
		newest, count := cron.Every(time.Duration(seconds)*time.Second).Between(time.Unix(1000*seconds, 0), time.Unix(1004*seconds-1, 0))
		if newest.Unix() != 1003*seconds || count != 3 {
			t.Errorf("every %d s: %d times up to %d, want 3 up to %d", seconds, count, newest.Unix(), 1003*seconds)
		}
	}
}

// TestClockChanges compares Next with a clock that is read every five minutes, around each change of a year.
func TestClockChanges(t *testing.T) {
	draw := rand.New(rand.NewPCG(1, 2))
	for name, year := range map[string]int{"Europe/Berlin": 2040, "Australia/Lord_Howe": 2027, "America/Santiago": 2027, "Antarctica/Troll": 2027, "Pacific/Apia": 2011} {
		zone := must(cron.Zone(name))
		wall := func(at time.Time) time.Time {
			_, offset := at.In(zone).Zone()
			return at.UTC().Add(time.Duration(offset) * time.Second)
		}
		change := time.Date(year, 1, 2, 0, 0, 0, 0, zone)
		for range 3 {
			_, change = change.ZoneBounds()
			for range 20 {
				minute, hour, hourly := 15*draw.IntN(4), (22+draw.IntN(7))%24, draw.IntN(5) == 0
				expr := fmt.Sprintf("%d %d * * *", minute, hour)
				if hourly {
					expr = fmt.Sprintf("%d * * * *", minute)
				}
				times, at := must(cron.Parse(expr, zone)), change.Add(-26*time.Hour)
				for reached := wall(at); at.Before(change.Add(26 * time.Hour)); {
					before := at
					at = at.Add(5 * time.Minute)
					want := hourly && wall(at).Minute() == minute
					for !hourly && reached.Before(wall(at)) {
						reached = reached.Add(time.Minute)
						want = want || reached.Hour() == hour && reached.Minute() == minute
					}
					if next := times.Next(before); next.Equal(at) != want || next.Before(at) {
						t.Fatalf("%q in %s: after %v comes %v; due at %v: %t", expr, name, before, next.In(zone), at, want)
					}
				}
			}
		}
	}
}

func TestRefused(t *testing.T) {
	for _, expr := range []string{"", "@reboot", "@daily 9", "* * * * * *", "60 * * * *", ", * * * *", "TZ=UTC * * * *", "0 0 30 2 *"} {
		if _, err := cron.Parse(expr, time.UTC); err == nil || errors.Is(err, cron.ErrNever) != (expr == "0 0 30 2 *") {
			t.Errorf("%q: %v", expr, err)
		}
	}
	for _, expr := range []string{"*-5 9 * * *", "0 9 L * *", "0 9 * * 1#2", "H 9 * * *", "0 9 * * tues"} {
		if _, err := cron.Parse(expr, time.UTC); err == nil || !strings.Contains(err.Error(), "ranges and steps") {
			t.Errorf("%q: %v", expr, err)
		}
	}
	for _, name := range []string{"Local", "localtime", "Europe", "Europe//Berlin", "Berlin"} {
		if _, err := cron.Zone(name); err == nil {
			t.Errorf("the zone %q is accepted", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("*/5 22-2 1,31 jan-mar fri-mon", uint32(1_800_000_000))
	f.Fuzz(func(t *testing.T, expr string, unix uint32) {
		from := time.Unix(int64(unix), 0)
		if times, err := cron.Parse(expr, must(cron.Zone("America/Santiago"))); err == nil && !times.Next(from).After(from) {
			t.Errorf("after %v comes %v", from, times.Next(from))
		}
	})
}

// TestInteropCronParser compares ordinary days with an independent implementation.
func TestInteropCronParser(t *testing.T) {
	dir := os.Getenv("TENURE_AGENTS")
	if dir == "" {
		t.Skip("run make interop ONLY=howto")
	}
	draw := rand.New(rand.NewPCG(3, 4))
	pick := func(from string) string { all := strings.Fields(from); return all[draw.IntN(len(all))] }
	cases := make([][3]string, 300)
	for i := range cases {
		cases[i] = [3]string{ // no clock changes during these hours
			strings.Join([]string{pick("0 7,37 */20 10-50/15"), pick("9 6-18/4 12,20"), pick("* * 1 13,28 10-12 */10"), pick("* * feb 3-10 */4"), pick("* * mon-fri 0 7 sat,sun 2-4")}, " "),
			pick("UTC Europe/Berlin Australia/Lord_Howe America/Santiago Asia/Kathmandu"),
			time.Unix(1_640_995_200+draw.Int64N(365*86400), 0).UTC().Format(time.RFC3339),
		}
	}
	node := exec.CommandContext(t.Context(), "node", "-e", `
		const cases = JSON.parse(require("fs").readFileSync(0)), parser = require("cron-parser").CronExpressionParser;
		console.log(JSON.stringify(cases.map(([expr, tz, currentDate]) => parser.parse(expr, {tz, currentDate}).take(8).map(d => d.getTime()))))`)
	node.Dir, node.Stdin, node.Stderr = dir, bytes.NewReader(must(json.Marshal(cases))), os.Stderr
	var want [][]int64
	if err := json.Unmarshal(must(node.Output()), &want); err != nil {
		t.Fatal(err)
	}
	for i, c := range cases {
		times, at := must(cron.Parse(c[0], must(cron.Zone(c[1])))), must(time.Parse(time.RFC3339, c[2]))
		var got []int64
		for range 8 {
			at = times.Next(at)
			got = append(got, at.UnixMilli())
		}
		if !slices.Equal(got, want[i]) {
			t.Errorf("%q: got %v, want %v", c, got, want[i])
		}
	}
}
