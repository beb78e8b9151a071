package lane_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

func TestOrder(t *testing.T) {
	now := time.Unix(1e9, 0)
	ago := func(seconds time.Duration) time.Time { return now.Add(-seconds * time.Second) }
	failed, failedTwice := events.OpenMail{Attempts: 1}, events.OpenMail{Attempts: 2}
	cutOff := func(epoch uint64) events.OpenMail { return events.OpenMail{Attempts: 1, Running: true, RanAt: epoch} }
	for name, c := range map[string]struct {
		mail []*lane.Mail // at the positions 1, 2 and so on
		want []uint64
	}{
		"nothing is due":                 {[]*lane.Mail{{Due: ago(-1)}}, nil},
		"new mail by position":           {[]*lane.Mail{{Due: ago(1)}, {Due: ago(-1)}, {Due: ago(9)}}, []uint64{1, 3}},
		"passed mail by its wait":        {[]*lane.Mail{{}, {Passed: true, Due: ago(1)}, {Passed: true, Due: ago(9)}, {}}, []uint64{3, 2, 1, 4}},
		"control mail first and alone":   {[]*lane.Mail{{}, {Job: "j"}, {Job: "k"}}, []uint64{2}},
		"failed mail behind new mail":    {[]*lane.Mail{{OpenMail: failed, Due: ago(59)}, {}}, []uint64{2, 1}},
		"for a minute":                   {[]*lane.Mail{{OpenMail: failed, Due: ago(60)}, {}}, []uint64{1, 2}},
		"not behind passed mail alone":   {[]*lane.Mail{{OpenMail: failed, Due: ago(9)}, {Passed: true, Due: ago(1)}}, []uint64{1, 2}},
		"new mail overtakes no passed":   {[]*lane.Mail{{Yields: true, Due: ago(9)}, {Passed: true, Due: ago(1)}, {}}, []uint64{2, 1, 3}},
		"two attempts, then alone":       {[]*lane.Mail{{OpenMail: failedTwice}, {}}, []uint64{1}},
		"and in no other batch":          {[]*lane.Mail{{OpenMail: failedTwice, Due: now}, {}}, []uint64{2}},
		"an unfinished batch as it was":  {[]*lane.Mail{{OpenMail: cutOff(7)}, {OpenMail: cutOff(8)}, {OpenMail: cutOff(7)}, {}}, []uint64{1, 3}},
		"and not as part of another one": {[]*lane.Mail{{}, {OpenMail: cutOff(7)}}, []uint64{1}},
		"nor is it overtaken by one":     {[]*lane.Mail{{}, {}, {OpenMail: cutOff(7)}, {}}, []uint64{1, 2}},
	} {
		for i, m := range c.mail {
			m.Seq = uint64(i + 1)
		}
		backward := slices.Clone(c.mail)
		slices.Reverse(backward)
		for _, waiting := range [][]*lane.Mail{c.mail, backward} {
			var got []uint64
			for _, m := range lane.Order(waiting, now) {
				got = append(got, m.Seq)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: got %v, want %v", name, got, c.want)
			}
		}
	}
}
