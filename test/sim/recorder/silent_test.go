package recorder_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/test/replaytest"
)

const desks = `company: {name: Desks}
roles:
  - {handle: ops, runner: {echo: {}}}
  - {handle: sales, runner: {echo: {}}}
  - {handle: billing, runner: {echo: {}}}
`

// TestRecordASilentNode has a history of its own, because pulses would bury the shop's under their renewals.
func TestRecordASilentNode(t *testing.T) {
	if os.Getenv("TENURE_RECORD") == "" {
		t.Skip("TENURE_RECORD=1 rewrites testdata/histories/silent-node.jsonl")
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 8, 9, 0, 0, 0, time.UTC)))
		f := &fleet{Fleet: seattest.New(t, 45*time.Second), outside: newOutside(t), t: t, nodes: map[string]*member{}, listen: "127.0.0.1:4222"}
		defer f.stopAll()
		defer close(f.recorded)
		f.start(nodeIDs...)
		_, err := f.other(nil).ask("ops", fmt.Sprintf(`mutation {applyCompany(document: %q, reason: "we open") {revision}}`, desks))
		f.must(err)
		f.Advance(6 * time.Second)

		silent := f.holder("ops")
		silent.Conn.Faults.CutOff(true)
		f.Advance(3 * time.Second)
		silent.Conn.Faults.CutOff(false)
		f.send("ops", "parcel-1", "parcel", "Where is my parcel?")
		f.Advance(3 * time.Second)

		leaving := f.other(silent)
		f.must(leaving.Stop())
		delete(f.nodes, leaving.ID)
		f.Advance(6 * time.Second)
		f.save("silent-node")
	})
}

// save writes the fleet's history and its live answers under that name.
func (f *fleet) save(name string) {
	asked := f.other(nil)
	history, answers, err := replaytest.Record(func(query string) ([]byte, error) { return asked.ask("ops", query) }, func() ([]byte, error) {
		all := append(streams.Exported(level.Max), events.StreamVectors)
		return asked.call("ops", "GET /events?stream="+strings.Join(streams.Strings(all), "&stream="), "")
	})
	f.must(err)
	f.must(os.WriteFile("../../../testdata/histories/"+name+".jsonl", history, 0o644))
	f.must(os.WriteFile("../../../testdata/histories/"+name+".answers.json", answers, 0o644))
}
