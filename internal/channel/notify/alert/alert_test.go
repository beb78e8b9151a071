package alert_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
)

// player decides at each tick, and keeps its state only as JSON, as holders of the duty do.
type player struct {
	now    time.Time
	stored []byte
	sent   []alert.Digest
}

func newPlayer() *player {
	return &player{now: time.Date(2030, 1, 2, 3, 0, 0, 0, time.UTC), stored: []byte("{}")}
}

// hold returns the subjects of the messages that are made while these findings last.
func (p *player) hold(d time.Duration, found alert.Findings) (subjects string) {
	for end := p.now.Add(d); p.now.Before(end); p.now = p.now.Add(alert.Interval) {
		var s alert.State
		json.Unmarshal(p.stored, &s)
		after := alert.Decide(s, found, []string{"ada"}, p.now)
		if after.Messages > s.Messages {
			p.sent = append(p.sent, after.Outbox[len(after.Outbox)-1])
			subjects += "[" + p.sent[len(p.sent)-1].Subject + "]"
		}
		p.stored, _ = json.Marshal(after)
	}
	return subjects
}

func only(kind alert.Kind, subjects ...string) alert.Findings {
	found := alert.Findings{kind: {}}
	for _, s := range subjects {
		found[kind][s] = alert.Finding{}
	}
	return found
}

func TestDecide(t *testing.T) {
	type step struct {
		minutes float64
		found   alert.Findings
		want    string
	}
	failing, fine := only(alert.Failing, "support"), only(alert.Failing)
	unsure := alert.Findings{alert.Failing: {"support": {Unsure: true}}}
	low := alert.Findings{alert.CapLow: {"c": {}}, alert.CapReached: {}}
	reached := alert.Findings{alert.CapLow: {"c": {}}, alert.CapReached: {"c": {}}}
	reset := alert.Findings{alert.CapLow: {}, alert.CapReached: {}}
	const began, ended = "[Alert: failing seat]", "[Resolved: failing seat]"
	for name, steps := range map[string][]step{
		"once each":             {{5, failing, ""}, {1, failing, began}, {60, failing, ""}, {60, fine, ended}, {6, failing, began}},
		"too short":             {{4.5, failing, ""}, {2, fine, ""}, {4.5, failing, ""}, {60, fine, ""}},
		"flapping":              {{6, failing, began}, {0.75, fine, ""}, {1, failing, ""}, {0.75, fine, ""}, {9, failing, ""}},
		"unsure begins never":   {{60, unsure, ""}, {1, failing, ""}, {60, unsure, ""}},
		"unknown ends never":    {{6, failing, began}, {60, unsure, ""}, {60, alert.Findings{}, ""}, {2, fine, ended}},
		"a gap between holders": {{1, failing, ""}, {0.25, fine, ""}, {9, nil, ""}, {5, failing, ""}, {1, failing, began}},
		"a source often fails":  {{0.25, low, ""}, {0.25, nil, ""}, {0.25, low, "[Alert: cap at 80%]"}},
		"unsure for a moment":   {{6, failing, began}, {0.75, fine, ""}, {0.25, unsure, ""}, {0.75, fine, ended}},
		"a cap fills": {
			{1, low, "[Alert: cap at 80%]"}, {1, reached, "[Alert: cap reached]"}, {2, low, "[Resolved: cap reached]"}, {2, reset, "[Resolved: cap at 80%]"},
		},
		"a cap jumps": {{9, reached, "[Alert: cap reached]"}, {9, reset, "[Resolved: cap reached]"}},
		"a burst": {
			{0.5, only(alert.NodeLost, "n1"), ""},
			{9, alert.Findings{alert.NodeLost: {"n1": {}, "n2": {}}, alert.JobStuck: {"j": {}}}, "[Alert: lost node, stuck job]"},
		},
	} {
		p := newPlayer()
		for i, s := range steps {
			if got := p.hold(time.Duration(s.minutes*float64(time.Minute)), s.found); got != s.want {
				t.Errorf("%s, step %d: sent %q, want %q", name, i, got, s.want)
			}
		}
	}
}

func TestManySeatsAreOneMessage(t *testing.T) {
	var seats []string
	for i := range 100 {
		seats = append(seats, fmt.Sprintf("s%02d", i))
	}
	p := newPlayer()
	p.hold(time.Hour, only(alert.Unserved, seats...))
	p.hold(time.Hour, only(alert.Unserved))
	const named = "s00, s01, s02, s03, s04, s05, s06, s07, s08, s09 and 90 more."
	if len(p.sent) != 2 || !strings.Contains(p.sent[0].Text, "five minutes: "+named) || !strings.Contains(p.sent[1].Text, "no longer unserved: "+named) {
		t.Errorf("sent %+v", p.sent)
	}
}

func TestStateFitsOneMessageOfTheBroker(t *testing.T) {
	var s alert.State
	now := newPlayer().now
	for round := range 100 { // nothing is delivered, and the subjects keep changing
		found := alert.Findings{}
		for _, kind := range []alert.Kind{alert.NodeLost, alert.Unserved, alert.Failing, alert.CapReached, alert.CapLow, alert.Parked, alert.JobStuck} {
			found[kind] = map[string]alert.Finding{}
			for i := range 12 + 1500*(round/98) {
				found[kind][fmt.Sprintf("%0100d", round/2*10_000+i)] = alert.Finding{}
			}
		}
		now = now.Add(5*time.Minute + 1)
		s = alert.Decide(s, found, []string{"ada"}, now)
	}
	if data, _ := json.Marshal(s); len(data) > 1<<20 || s.Messages < 33 {
		t.Errorf("%d bytes after %d messages", len(data), s.Messages)
	}
}

// Whatever is found, the messages about a subject alternate, and the last one is true.
func TestMessagesAlternate(t *testing.T) {
	for seed := range uint64(15) {
		random, p := rand.New(rand.NewPCG(seed, 0)), newPlayer()
		subjects := []string{"seat-a", "seat-b", "seat-c"}
		for range 40 {
			found := alert.Findings{alert.Parked: {}}
			for _, s := range subjects {
				if n := random.IntN(5); n < 3 {
					found[alert.Parked][s] = alert.Finding{Unsure: n == 0}
				}
			}
			if random.IntN(8) == 0 {
				found = nil
			}
			p.hold(time.Duration(1+random.IntN(8))*alert.Interval, found)
		}
		p.hold(3*time.Minute, only(alert.Parked, "seat-a"))
		for _, s := range subjects {
			open := false
			for i, m := range p.sent {
				if slices.ContainsFunc(p.sent[:i], func(o alert.Digest) bool { return o.ID == m.ID }) {
					t.Fatalf("seed %d: two messages have the id %s", seed, m.ID)
				}
				for line := range strings.Lines(m.Text) {
					if !strings.Contains(line, s) {
						continue
					}
					if open = !open; open != strings.HasPrefix(line, "Seats with parked") {
						t.Fatalf("seed %d: %s is told twice: %s", seed, s, line)
					}
				}
			}
			if open != (s == "seat-a") {
				t.Errorf("seed %d: the alert of %s is open: %v", seed, s, open)
			}
		}
	}
}
