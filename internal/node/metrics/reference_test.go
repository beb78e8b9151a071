package metrics_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	dto "github.com/prometheus/client_model/go"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// nobody is a host without seats, which sees one silent node.
type nobody struct{}

func (nobody) Held() []string                     { return nil }
func (nobody) Unproven() map[string]time.Duration { return nil }
func (nobody) Silent() map[events.Incarnation]events.Silence {
	return map[events.Incarnation]events.Silence{"node-1:0000000b": {For: 17 * time.Second, Lapses: 28 * time.Second}}
}

// whole is a set of which every series of our own is there.
func whole() *metrics.Set {
	m := metrics.New("v1.2.3")
	st := plain(nobody{})
	st.Streams = []events.Stream{events.StreamFleet, events.StreamWork, events.StreamDead}
	st.Copies = copies{
		events.StreamFleet: {State: projections.CopyCurrent, Position: 9, LagKnown: true},
		events.StreamWork:  {State: projections.CopyBehind, Position: 5, Lag: 3, LagKnown: true},
		events.StreamDead:  {State: projections.CopyOutOfService, LagKnown: true},
	}
	st.StoreStopped = func() bool { return false }
	st.Leads = func() bool { return true }
	st.MissingReplicas = func() (int, bool) { return 0, true }
	m.Read(st)
	m.ReadBudgets(func() (o budget.Overview, known bool) {
		for i, unit := range budget.Units {
			o.Gauges = append(o.Gauges, budget.Gauge{Seat: "dev", Cap: budget.Cap{Unit: unit, Window: budget.Windows[i], Limit: 10}})
		}
		return o, true
	})
	m.Seats().Swept(seat.Swept{End: seat.SweepDone, Counted: true, Groups: []placement.Group{{Name: "anywhere", Held: 1, Room: 1}}})
	m.Turns().Started("dev", 1, time.Second)
	m.ReadLoads(func() []string { return []string{"dev"} }, func(string) (turn.Load, bool) { return turn.Load{Counted: true}, true })
	m.ReadServers(func() []vitals.Status { return []vitals.Status{{Server: "a", Flush: time.Millisecond}} })
	m.ReadCertificates(func() []certs.Expiry { return []certs.Expiry{{Key: certs.StreamCA, At: time.Unix(2e9, 0)}} })
	m.ReadAlarms(func() ([]alarm.Alarm, bool) { return nil, true })

	m.ReadSandboxes(func() bool { return true }, func() int { return 3 }, func() (total, used int, known bool) { return 2, 2, true })
	m.ReadBackups(func() (age, every time.Duration) { return time.Minute, time.Hour })
	m.ReadArchive(func() bool { return true }, func() (time.Duration, bool) { return time.Minute, true })
	return m
}

// TestNames holds every name and help text of ours against the rules that
// Prometheus has for them, and against our own: the prefix, and a label for
// nothing that there may be any number of.
func TestNames(t *testing.T) {
	m := whole()
	p := scrape(t, m)
	problems, err := testutil.GatherAndLint(m.Gatherer(), p.names()...)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Errorf("%s: %s", problem.Metric, problem.Text)
	}
	if len(p.names()) < 25 {
		t.Errorf("only %d names were looked at", len(p.names()))
	}
	for name, family := range p.families {
		if !strings.HasPrefix(name, "tenure_") && !strings.HasPrefix(name, "go_") && !strings.HasPrefix(name, "process_") {
			t.Errorf("%s is neither ours nor the runtime's", name)
		}
		for _, label := range labels(family) {
			if slices.Contains([]string{"handle", "node", "epoch", "owner", "event"}, label) ||
				label == "seat" && name != "tenure_budget_used_ratio" && !strings.HasPrefix(name, "tenure_seat_") { // TestSeatsAreBounded
				t.Errorf("%s is labelled by %s: there may be any number of them", name, label)
			}
		}
	}
}

// TestGroupsAreBounded proves that a company which places each seat differently
// makes no more series than there may be, and loses no seat of the sums.
func TestGroupsAreBounded(t *testing.T) {
	m := metrics.New("test")
	var many []placement.Group
	for i := range 1000 {
		many = append(many, placement.Group{Name: fmt.Sprintf("pin=p%d", i), Held: 1, Room: 2})
	}
	sweep := func(groups []placement.Group) *dto.MetricFamily {
		m.Seats().Swept(seat.Swept{End: seat.SweepDone, Counted: true, Groups: groups})
		return scrape(t, m).families["tenure_seats_wanted"]
	}
	sum := 0.0
	wanted := sweep(many).GetMetric()
	for _, series := range wanted {
		sum += series.GetGauge().GetValue()
	}
	if len(wanted) != 51 || sum != 2000 {
		t.Errorf("%d series with %v seats, want 51 with 2000", len(wanted), sum)
	}
	if p := scrape(t, m); p.value("tenure_seats_held", "group=(others)") != 950 || p.value("tenure_seats_held", "group=pin=p999") != 1 {
		t.Error("the rest is not added up, or too much is")
	}
	if left := sweep(many[:1]).GetMetric(); len(left) != 1 {
		t.Errorf("%d groups are left, want 1: those that are gone stay", len(left))
	}
	m.Seats().Swept(seat.Swept{End: seat.SweepIdle})
	scrape(t, m).want(map[string]float64{ // the node cannot tell any more
		"tenure_seats_held group=pin=p0": -1, "tenure_seats_free": -1, "tenure_seats_unplaceable": -1,
	})
}

// TestState proves that a scrape shows the node as it is: a copy's state is the
// one series of it that is 1, a lag that is not known has none, and a node that
// cannot work does not say it can.
func TestState(t *testing.T) {
	m, st := metrics.New("test"), plain(nobody{})
	st.Streams = []events.Stream{events.StreamFleet, events.StreamWork, events.StreamDead}
	st.Copies = copies{
		events.StreamFleet: {State: projections.CopyCurrent, Position: 9, LagKnown: true},
		events.StreamWork:  {State: projections.CopyBehind, Position: 5, Lag: 3, LagKnown: true},
		events.StreamDead:  {State: projections.CopyUnknown, Lag: 3},
	}
	st.Connected = func() bool { return false }
	st.NotReady = func() []string { return []string{"the broker is not connected"} }
	st.StoreStopped = func() bool { return true }
	m.Read(st)
	scrape(t, m).want(map[string]float64{
		"tenure_projection_state state=current,stream=fleet": 1,
		"tenure_projection_state state=behind,stream=fleet":  0,
		"tenure_projection_state state=behind,stream=work":   1,
		"tenure_projection_state state=unknown,stream=dead":  1,
		"tenure_projection_lag_events stream=fleet":          0,
		"tenure_projection_lag_events stream=work":           3,
		"tenure_projection_lag_events stream=dead":           -1,
		"tenure_projection_position stream=work":             5,
		"tenure_broker_connected":                            0,
		"tenure_broker_store_stopped":                        1,
		"tenure_node_ready":                                  0,
		"tenure_nodes_silent":                                1,
		"tenure_nodes_silent_lapse_seconds":                  28,
	})
}

const reference = "../../../docs/reference/metrics.md"

const referenceHead = `# Metrics

` + "`GET /metrics`" + ` on the API's listener serves these in the Prometheus text format, with the Go runtime's and the process's.
[Alarms](../howto/alarms.md#from-prometheus) says how to scrape them. Metrics with the label seat cover at most 50 seats of a
node: first those whose turns failed most recently, then those that worked longest. The table notes the exceptions. ` + "`make golden`" + ` generates this page.

| name | type | labels | |
|---|---|---|---|
`

// TestReference: the reference page says exactly what a node serves.
func TestReference(t *testing.T) {
	var b strings.Builder
	b.WriteString(referenceHead)
	p := scrape(t, whole())
	names := p.names()
	slices.Sort(names)
	for _, name := range names {
		family := p.families[name]
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", name, strings.ToLower(family.GetType().String()), described(family), family.GetHelp())
	}
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(reference, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	if string(page) != b.String() {
		t.Errorf("%s is not what a node serves; run `make golden` and look at the difference", reference)
	}
}

func labels(f *dto.MetricFamily) []string {
	names := map[string]bool{}
	for _, m := range f.GetMetric() {
		for _, l := range m.GetLabel() {
			names[l.GetName()] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// values lists the values that a family's label has.
func values(f *dto.MetricFamily, label string) []string {
	all := map[string]bool{}
	for _, m := range f.GetMetric() {
		for _, l := range m.GetLabel() {
			if l.GetName() == label {
				all[l.GetValue()] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// described lists a family's labels, each with its values where those are a
// closed set.
func described(f *dto.MetricFamily) string {
	var all []string
	for _, name := range labels(f) {
		text := "`" + name + "`"
		if slices.Contains(closed, name) {
			text += ": " + strings.Join(values(f, name), ", ")
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}
