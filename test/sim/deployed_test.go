package sim_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// deployed is the service of a shopFleet. Its agent orders three items in each attempt, and never looks at before.
type deployed struct {
	servicetest.Server
	seed uint64

	mu    sync.Mutex
	conns []net.Conn
}

func (d *deployed) dial(ctx context.Context) (net.Conn, error) {
	conn, err := d.Dial(ctx, "", "")
	d.mu.Lock()
	defer d.mu.Unlock()
	d.conns = append(d.conns, conn)

	return conn, err
}

// restart breaks all connections.
func (d *deployed) restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, conn := range d.conns {
		conn.Close()
	}
	d.conns = nil
}

// work replies with the items that it was told are ordered. A third of the first attempts end in a fault.
func (d *deployed) work(t *servicetest.Turn) {
	draw := drawFor(d.seed, t.Text(), t.Attempt)
	var ordered []string
	for i := range 3 {
		_ = pass(t.Context, time.Duration(draw.IntN(8000))*time.Millisecond)
		if t.Attempt == 1 && draw.IntN(9) == 0 {
			t.Send("nonsense")
		}

		item := fmt.Sprint(t.Text(), "-", i)
		if strings.Contains(t.Call("order", fmt.Sprintf(`{"item":%q}`, item)), "ordered "+item) {
			ordered = append(ordered, item)
		}
	}

	t.Done(strings.Join(ordered, " "))
}

// disturb does one fault, and reports whether it took the seat from its holder.
func (d *deployed) disturb(s *shopFleet, fault int) (lost bool) {
	var holder *nodetest.Node
	s.Until(func() bool {
		holder = s.holder()
		return holder != nil
	})

	switch fault {
	case 0:
		s.kill(holder)
	case 1: // it stays connected to the service
		holder.Conn.Faults.DropWrite(events.StreamFleet, ">", 100_000)
	case 2:
		d.restart()
	case 3:
		d.Status.Store(http.StatusBadGateway)
		d.restart()
	default:
		d.Status.Store(0)
	}

	return fault <= 1
}

// TestSeedsOfAService: holders die or lose their leases, and the service restarts, is away or writes nonsense.
func TestSeedsOfAService(t *testing.T) {
	const rounds, each = 5, 3
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		keys := fmt.Sprintf(`, runner: {service: {url: "ws://localhost"}, keep_alive: %dm}, concurrency: %d, when_broken: again, memory: {scope: conversation}, learning: {by: none}`, n%2, 1+n%3*5)
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			inShop(t, llm.Anthropic, "ab", "", keys, doesCalls, func(t *testing.T, s *shopFleet) {
				d := &deployed{seed: n}
				d.Agent = d.work
				s.service.Store(d)
				draw := drawFor(n, "service")

				var mail []string
				for round := range rounds {
					for range each {
						id := fmt.Sprint("m", len(mail))
						s.write(id, "chat:"+id, id, id)
						mail = append(mail, id)
					}

					s.Advance(time.Duration(draw.IntN(20_000)) * time.Millisecond)
					if d.disturb(s, draw.IntN(5)) {
						s.open(fmt.Sprint("n", round))
					}
				}

				d.Status.Store(0)
				d.judge(t, s, mail)
			})
		})
	}
}

func (d *deployed) judge(t *testing.T, s *shopFleet, mail []string) {
	var told []string
	for _, id := range mail {
		c := s.await(id)
		items := strings.Fields(strings.Trim(string(c.Reply), `"`))
		foreign := slices.ContainsFunc(items, func(item string) bool { return !strings.HasPrefix(item, id+"-") })
		if c.Outcome != events.OutcomeDone || foreign || len(items) < 3-(c.Attempts-1) { // a crash may leave one call unknown
			t.Errorf("%s is %s after %d attempts: %s%s", id, c.Outcome, c.Attempts, c.Reply, c.Why)
		}
		told = append(told, items...)
	}

	s.Advance(70 * time.Second)
	sold := s.sales()
	if repeated(sold) || slices.ContainsFunc(told, func(item string) bool { return !slices.Contains(sold, item) }) {
		t.Errorf("the shop sold %v, and the customers were told of %v", sold, told)
	}
	if open := d.Open.Load(); open != 0 {
		t.Errorf("%d connections are still open", open)
	}
}
