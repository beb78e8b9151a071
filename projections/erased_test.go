package projections_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
	"github.com/seat-tenure/tenure/projections/rowstest"
)

// erasedHistory has FLEET, WORK and DEAD of a fleet that erased ada, and kept bob.
func erasedHistory() [][]events.Recorded {
	var work []events.Recorded
	turn := func(handle, who, chain string, second []string, ids ...string) {
		for _, id := range slices.Concat(second, ids) {
			e := done(handle, id, "k")
			e.EventIDs, e.Reply, e.Why = ids, fmt.Appendf(nil, "%q", who), who
			e.Detail = &events.TurnDetail{Chains: []string{chain}, Conversation: who, From: []string{who}, Retries: []events.Tried{{Why: who}}}
			work = append(work, at(events.StreamWork, uint64(len(work)+1), e))
		}
	}
	turn("dev", "ada", "unnamed", []string{"second"}, "m1", "m2") // found by m1 alone
	turn("ops", "bob", "bobs", nil, "m1")
	turn("ops", "ada", "hers", []string{"second"}, "p1", "p2") // a colleague's, after WorkUpTo
	turn("dev", "bob", "bobs", nil, "reused")
	hers, his := parked("dev", "m3", 3), parked("dev", "b3", 4)
	hers.Reason = "ada"
	return [][]events.Recorded{
		fleet(
			events.TriggerSkipped{Handle: "dev", Epoch: 1, Owner: nodeA, EventID: "m1", Why: events.SkipPanicked, Detail: "ada"},
			events.TriggerSkipped{Handle: "dev", Epoch: 1, Owner: nodeA, EventID: "b3", Why: events.SkipParked, Detail: "bob"},
			events.MailDropped{ParkedBody: events.ParkedBody{Handle: "dev", Key: hers.Key(), DeadSeq: 1, EventID: "m3", By: "ops", Reason: "ada"}},
			events.ErasureRequested{ID: "e1", Kind: events.EraseSender, Subject: "s", By: "ops", Reason: "r"},
			events.ErasureFound{
				ID: "e1", Mail: []string{events.MailToken("dev", "m1"), events.MailToken("dev", "reused")}, WorkUpTo: 4,
				Chains: []string{events.ChainToken("hers")}, Parked: []uint64{1}, Seats: []string{"dev"},
			},
			events.ErasureCompleted{ID: "e1"},
		),
		work,
		{at(events.StreamDead, 1, hers), at(events.StreamDead, 2, his)},
	}
}

func TestErasureMasksRowsInAnyOrder(t *testing.T) {
	want := rowstest.Memory{}
	apply(t, want, slices.Concat(erasedHistory()...))
	if dump := want.Dump(); strings.Contains(dump, `"ada"`) || strings.Contains(dump, events.Digest("ada")) {
		t.Errorf("the rows still name her:\n%s", dump)
	}
	for seed := range uint64(200) {
		random, rows, streams := rand.New(rand.NewPCG(seed, 0)), rowstest.Memory{}, erasedHistory()
		for len(streams) > 0 {
			i := random.IntN(len(streams))
			n := 1 + random.IntN(len(streams[i]))
			apply(t, rows, streams[i][:n])
			if streams[i] = streams[i][n:]; len(streams[i]) == 0 {
				streams = slices.Delete(streams, i, i+1)
			}
		}
		if rows.Dump() != want.Dump() {
			t.Fatalf("seed %d: got\n%s\nwant\n%s", seed, rows.Dump(), want.Dump())
		}
	}

	v := projections.NewView(want)
	if c, found, _ := v.Completion("dev", "m2"); !found || !c.Erased || c.Outcome != events.OutcomeDone || c.ReplyBytes != 0 {
		t.Errorf("her completion is %+v", c)
	}
	for _, ref := range [][2]string{{"ops", "m1"}, {"dev", "reused"}} {
		if c, _, _ := v.Completion(ref[0], ref[1]); c.Erased || string(c.Reply) != `"bob"` {
			t.Errorf("%v is %+v", ref, c)
		}
	}
	if skips := must(v.Skips("dev")); skips[0].Detail != "bob" || skips[1].Detail != erasure.Gone {
		t.Errorf("skips: %+v", skips)
	}
	if left := must(v.Parked("dev", true, 0, 9)).Items; len(left) != 1 || left[0].EventID != "b3" || must(v.ParkedCount("dev")) != 1 {
		t.Errorf("parked: %+v", left)
	}
	if s, _, _ := v.Erasure(must(v.Erasures(0, 9)).Items[0].ID); !s.Done() || s.By != "ops" {
		t.Errorf("the erasure is %+v", s)
	}
	must(projections.Trim(want, events.StreamWork, 99, 99))
	if strings.Contains(want.Dump(), "w/") {
		t.Errorf("expired completions leave rows:\n%s", want.Dump())
	}
}
