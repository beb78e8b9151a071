package memory_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// chaos is a seat that moves between three nodes whose connections fail, while its agent changes what it
// remembers.
type chaos struct {
	*rand.Rand
	f     *seattest.Fleet
	nodes []*desk
	up    []bool
	now   int  // the holder
	bad   bool // its connection is, or was since it has the seat
	lost  bool // a holder may have had changes under way when it lost the seat
}

// step has one thing happen, and says what.
func (c *chaos) step(i int) string {
	d, k := c.nodes[c.now], c.IntN(5)
	if c.IntN(3) == 0 {
		c.outage(d, k > 1)
	}
	fact := fmt.Sprint("fact number ", k)
	switch c.IntN(11) {
	case 0, 1, 2:
		answer, refused := d.call("remember", args(`{"text":%q}`, fact))
		return fact + " kept: " + answer + refused
	case 3, 4:
		answer, refused := d.call("forget", args(`{"id":%q,"why":"wrong"}`, note(fact)))
		return fact + " forgotten: " + answer + refused
	case 5:
		answer, refused := d.call("person", args(`{"handle":"ops","learned":"trait %d"}`, i))
		return "learned: " + answer + refused
	case 6:
		return fmt.Sprint("turn ", i, ": ", d.turnedWithin(12*time.Second, d.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), fmt.Sprint("job ", i)))
	case 7:
		c.bad = true
		d.conn.Faults.DropAnswer(events.StreamMemories, c.f.Subjects.Memory("dev"), 1+k)
		return "answers are lost"
	case 8:
		c.bad = true
		d.conn.Faults.CutOff(k > 1)
		d.conn.Faults.Delay(time.Duration(k) * 300 * time.Millisecond)
		return fmt.Sprint("connection ", k)
	case 9:
		c.f.Advance(time.Duration(c.IntN(60)) * time.Second)
		return "time passes"
	default:
		return c.move((c.now+1+c.IntN(2))%3, c.IntN(3))
	}
}

// outage has a connection break soon, for up to a minute. lost: the answer to the next write is, too.
func (c *chaos) outage(d *desk, lost bool) {
	c.bad = true
	d.conn.Faults.Delay(time.Second)
	if lost {
		d.conn.Faults.DropAnswer(events.StreamMemories, c.f.Subjects.Memory("dev"), 1)
	}
	soon, long := time.Duration(c.IntN(4000))*time.Millisecond, time.Duration(c.IntN(60))*time.Second
	go func() {
		c.f.Advance(soon)
		d.conn.Faults.CutOff(true)
		c.f.Advance(long)
		d.conn.Faults.CutOff(false)
	}()
}

// move gives the seat to another node. The holder gives it up, loses it, or does not hear of it.
func (c *chaos) move(to, how int) string {
	c.f.Advance(65 * time.Second) // no outage is under way
	c.lost, c.bad = c.lost || c.bad, false
	if how < 2 {
		c.nodes[c.now].down([]component.Mode{component.Voluntary, component.Fenced}[how])
		c.up[c.now] = false
	}
	next := c.nodes[to]
	next.conn.Faults.CutOff(false)
	next.conn.Faults.Delay(0)
	if c.up[to] {
		next.down(component.Fenced)
	}
	next.up()
	c.up[to], c.now = true, to
	return fmt.Sprintf("moved to %d (%d)", to, how)
}

// calm repairs all connections, and has former holders hear that they are.
func (c *chaos) calm(t *testing.T) {
	for _, d := range c.nodes {
		d.conn.Faults.Delay(0)
	}
	c.f.Advance(2 * time.Minute)
	for _, d := range c.nodes {
		d.conn.Faults.CutOff(false)
	}
	c.f.Advance(3 * time.Minute)
	for i, d := range c.nodes {
		if c.up[i] && i != c.now {
			d.down(component.Fenced)
		}
	}
	for _, mail := range due(t, c.f) {
		if err := c.nodes[c.now].looksBack(mail, nil); err != nil {
			t.Error(err)
		}
	}
}

// TestMemoryInChaos: whatever happens to the seat's nodes, nothing is left of what was forgotten, and its
// holder knows what the log has.
func TestMemoryInChaos(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		play(t, func(t *testing.T, f *seattest.Fleet) {
			c := &chaos{Rand: rand.New(rand.NewPCG(seed, 7)), f: f, up: []bool{true, false, false}}
			for _, node := range []string{"a", "b", "c"} {
				c.nodes = append(c.nodes, deskOf(t, f, node).runs())
			}
			c.nodes[0].up()
			var steps []string
			for i := range 30 {
				steps = append(steps, c.step(i))
			}
			c.calm(t)
			versions := map[string]int{}
			for r, err := range broker.FactsOf(f.Conn, events.StreamMemories).After(t.Context(), f.Subjects.Memory("dev"), 0) {
				if err != nil {
					t.Fatal(err)
				}
				versions[r.Subject]++
				if _, is := r.Event.(events.RowForgotten); is && versions[r.Subject] > 1 {
					t.Errorf("%s has versions from before it was forgotten", r.Subject)
				}
			}
			knows := func(d *desk) string {
				found, _ := d.call("recall", `{"query":"fact trait job","limit":20}`)
				met, _ := d.call("person", `{"handle":"ops"}`)
				return found + met
			}
			holder := c.nodes[c.now]
			before := knows(holder)
			holder.down(component.Voluntary)
			if after := knows(deskOf(t, f, "d").up()); before != after && !c.lost {
				t.Errorf("the holder knows\n%s\nand the next one\n%s", before, after)
			}
			if t.Failed() {
				t.Fatalf("seed %d:\n%s", seed, strings.Join(steps, "\n"))
			}
		})
	}
}
