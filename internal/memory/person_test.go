package memory_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestPersonWithoutANameIsTheSender(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		d := deskOf(t, f, "a").up()
		v := d.visit("m1", "web:dev:visitor:7", "c", `"hello"`)
		contains(t, v.call("person", `{"learned":"likes tea"}`), "likes tea", `"stored"`)
		contains(t, v.call("person", `{"platform":"web","id":"dev:visitor:7"}`), "likes tea")
		contains(t, v.call("person", `{"platform":"web"}`), "name somebody", "!likes tea")

		v.Events = append(v.Events, v.Events[0])
		contains(t, v.call("person", `{}`), "likes tea")
		v.Events = append(v.Events, runner.TriggerEvent{Sender: "ops"})
		contains(t, v.call("person", `{"learned":"is rude"}`), "has 2 senders", "!stored")
		contains(t, d.visit("m2", "", "d", `"tick"`).call("person", `{}`), "has no sender")
		contains(t, d.visit("m3", "store", "e", `"7"`).call("person", `{"learned":"likes matte"}`), "has no sender", "!stored")
	})
}
