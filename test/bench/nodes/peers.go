package nodes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

// PeerSeats is how many seats the peers have.
const PeerSeats = 50

// PeerRounds is how long peers are measured: about a minute for each, or a few
// to see whether it runs.
func PeerRounds(short bool) measure.Rounds {
	if short {
		return measure.Rounds{Count: 1, Slot: time.Second, Workers: senders}
	}
	return measure.Rounds{Count: 5, Slot: 6 * time.Second, Workers: senders}
}

// Peer is a system that does the same work as a node: it stores a message to a seat,
// the seat's one agent echoes it, and the system stores the result.
type Peer struct {
	Name string
	// Start starts the system on an empty folder, and returns when it takes messages.
	Start func(ctx context.Context, dir string) (*Running, error)
}

// Running is a peer at work.
type Running struct {
	// Send returns when the result is stored. Several goroutines call it at once.
	Send      func(ctx context.Context, seat, id string) error
	Processes []int // ids of its servers
	Stop      func()
}

// Command is a process that a peer needs. It ends with this program, however that ends.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// Kill ends a process that was started, and waits until it has ended.
func Kill(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // it says that the process was killed
}

// What is measured of each peer.
const (
	throughput = "/throughput"
	p50        = "/p50"
	p99        = "/p99"
)

// ComparePeers measures the first peer beside the others, in turn and each time on an
// empty folder: a warm-up, r.Workers senders for r.Slot, then one sender for a third of that.
// The order is reversed every round. Goals are held against the ratios, by name.
func ComparePeers(ctx context.Context, r measure.Rounds, goals map[string]measure.Figure, peers ...Peer) ([]measure.Figure, error) {
	rates, load := measure.Rates{}, measure.Begin().Machine.Load
	for round := range r.Count {
		for i := range peers {
			if round%2 == 1 {
				i = len(peers) - 1 - i
			}
			if err := peers[i].measure(ctx, r, rates); err != nil {
				return nil, fmt.Errorf("%s: %w", peers[i].Name, err)
			}
		}
	}
	var figures []measure.Figure
	for _, m := range []struct{ what, unit string }{{throughput, "messages/s"}, {p50, "ms"}, {p99, "ms"}} {
		for _, p := range peers {
			figures = append(figures, rates.Figures("mail/", m.unit, measure.Contender{Name: p.Name + m.what})...)
		}
		for _, p := range peers[1:] {
			f := rates.Ratio("mail/"+peers[0].Name+"-over-"+p.Name+m.what, peers[0].Name+m.what, p.Name+m.what, 0)
			f.Goal, f.AtMost = goals[f.Name].Goal, goals[f.Name].AtMost
			figures = append(figures, f)
		}
	}
	// How much was measured, and on how busy a machine, is told beside the figures.
	prefix := "mail/" + peers[0].Name + "-over-" + peers[len(peers)-1].Name
	return append(figures,
		measure.Figure{Name: prefix + "/rounds", Unit: "rounds", Value: float64(r.Count)},
		measure.Figure{Name: prefix + "/slot", Unit: "s", Value: r.Slot.Seconds()},
		measure.Figure{Name: prefix + "/load-at-start", Unit: "processes", Value: load}), nil
}

// measure adds one round of the peer to the rates.
func (p Peer) measure(ctx context.Context, r measure.Rounds, rates measure.Rates) error {
	dir, err := os.MkdirTemp("", "tenure-bench-peer-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	running, err := p.Start(ctx, dir)
	if err != nil {
		return err
	}
	defer running.Stop()
	for i, d := range []time.Duration{0, r.Slot / 2} { // every seat starts, and then compilers warm up
		if _, err := running.send(ctx, fmt.Sprint("warm", i), PeerSeats, d); err != nil {
			return err
		}
	}
	began := time.Now()
	many, err := running.send(ctx, "many", r.Workers, r.Slot)
	if err != nil {
		return err
	}
	took := time.Since(began)
	alone, err := running.send(ctx, "one", 1, r.Slot/3)
	if err != nil {
		return err
	}
	for what, value := range map[string]float64{
		throughput: float64(len(many)) / took.Seconds(),
		p50:        milliseconds(measure.Percentile(alone, 50)), p99: milliseconds(measure.Percentile(alone, 99)),
	} {
		rates[p.Name+what] = append(rates[p.Name+what], value)
	}
	return nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// send has that many senders send for d, one message after the other, to the seats in
// turn, and returns how long each message took.
func (r *Running) send(ctx context.Context, kind string, senders int, d time.Duration) (all []time.Duration, err error) {
	var (
		next    atomic.Int64
		mu      sync.Mutex
		sending sync.WaitGroup
	)
	began := time.Now()
	for range senders {
		sending.Go(func() {
			var took []time.Duration
			var failed error
			for failed == nil && (len(took) == 0 || time.Since(began) < d) {
				i, sent := int(next.Add(1)), time.Now()
				failed = r.Send(ctx, Seat(i%PeerSeats), fmt.Sprintf("%s-%d", kind, i))
				took = append(took, time.Since(sent))
			}
			mu.Lock()
			defer mu.Unlock()
			all, err = append(all, took...), errors.Join(err, failed)
		})
	}
	sending.Wait()
	return all, err
}
