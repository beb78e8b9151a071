package nodes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

// Seeding says what a desk has stored before it is measured.
type Seeding struct {
	Dir   string        // keeps a data directory for each size between runs; "" keeps none
	Sizes []int         // customers with one message each, rising
	Body  func() string // returns a message that is answered at once
	Move  time.Duration // the goal for a caller's wait during a move
}

// What Stored measures besides a workload.
const (
	firstReply = "first-reply" // from the start of the process
	atRest     = "memory-at-rest"
	anonAtRest = "anonymous-at-rest"
	moveWait   = "move-wait" // the longest of a caller who sends one message after the other
	moveTakes  = "move-takes"
)

// Stored measures the last workload of c, a restart and a move, on a copy of the data of each size.
func (d Desk) Stored(ctx context.Context, c Comparison, s Seeding) ([]measure.Figure, error) {
	temporary, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temporary)
	if s.Dir == "" {
		s.Dir = temporary
	}
	work, rates := filepath.Join(temporary, "work"), measure.Rates{}
	name := func(size int, what string) string { return fmt.Sprintf("stored/%d/%s", size, what) }
	if err := d.seed(ctx, s, work); err != nil {
		return nil, err
	}
	for range c.Rounds {
		for _, size := range s.Sizes {
			found, err := d.measureStored(ctx, c, s, size, work)
			if err != nil {
				return nil, fmt.Errorf("%d customers: %w", size, err)
			}
			for what, value := range found {
				rates[name(size, what)] = append(rates[name(size, what)], value)
			}
		}
	}
	var figures []measure.Figure
	for _, u := range [][2]string{{rate, "messages/s"}, {cpu, "ms/message"}, {memory, "MB"}, {atRest, "MB"}, {anonAtRest, "MB"}, {firstReply, "s"}, {moveWait, "s"}, {moveTakes, "s"}} {
		for _, size := range s.Sizes {
			figures = append(figures, rates.Figures("", u[1], measure.Contender{Name: name(size, u[0])})...)
			if u[0] == moveWait {
				f := &figures[len(figures)-1]
				f.Goal, f.AtMost = s.Move.Seconds(), true
			}
		}
		figures = append(figures, rates.Ratio("stored/growth/"+u[0], name(s.Sizes[len(s.Sizes)-1], u[0]), name(s.Sizes[0], u[0]), 0))
	}
	return figures, nil
}

func (s Seeding) data(size int) string { return filepath.Join(s.Dir, strconv.Itoa(size)) }

// seed makes the data of each size from that of the one before.
func (d Desk) seed(ctx context.Context, s Seeding, work string) error {
	have := 0
	for _, size := range s.Sizes {
		_, err := os.Stat(s.data(size))
		if errors.Is(err, fs.ErrNotExist) {
			err = d.grow(ctx, s, have, size, work)
		}
		if err != nil {
			return fmt.Errorf("seed %d customers: %w", size, err)
		}
		have = size
	}
	return nil
}

// grow adds customers to the data of a smaller size. Before the node stops, it has time to merge and drop the oldest turns, as
// it would if the customers came over months.
func (d Desk) grow(ctx context.Context, s Seeding, have, size int, work string) error {
	n, err := d.resume(ctx, s, have, work)
	if err != nil {
		return err
	}
	defer n.Kill()
	client, post := manyCallers(), d.post(false)
	defer client.CloseIdleConnections()
	g, sending := errgroup.WithContext(ctx)
	g.SetLimit(maxConversations / 2)
	for i := have; i < size && sending.Err() == nil; i++ {
		id := fmt.Sprint("stored-", i)
		g.Go(func() error { return post(sending, n, client, id, id, s.Body()) })
	}
	if err := errors.Join(g.Wait(), settled(ctx, n), n.stop()); err != nil {
		return err
	}
	return copyData(ctx, n.dir, s.data(size))
}

// copyData makes a whole copy or none, and flushes it, so that no measurement shares the disk with it. Badger's files are sparse.
func copyData(ctx context.Context, from, to string) error {
	defer syscall.Sync()
	partial := to + ".partial"
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.RemoveAll(partial)); err != nil {
		return err
	}
	if err := Command(ctx, "cp", "-a", "--sparse=always", from, partial).Run(); err != nil {
		return err
	}
	return os.Rename(partial, to)
}

// resume starts a node on a copy of the data of that size, or on none for 0.
func (d Desk) resume(ctx context.Context, s Seeding, size int, work string) (*node, error) {
	data, doc := filepath.Join(work, "node-1"), filepath.Join(work, "company.yaml")
	err := errors.Join(os.RemoveAll(work), os.MkdirAll(work, 0o700), os.WriteFile(doc, []byte(d.Company), 0o600))
	if err == nil && size > 0 {
		err = copyData(ctx, s.data(size), data)
	}
	if err != nil {
		return nil, err
	}
	return d.holder(ctx, data, "--company", doc)
}

// holder starts node-1, and waits until it runs the seat.
func (d Desk) holder(ctx context.Context, data string, flags ...string) (*node, error) {
	n, err := start(ctx, d.Program, data, append(flags, "--coordination-type", "embedded-kv", "--node-id", "node-1")...)
	if err != nil {
		return nil, err
	}
	if _, err := n.established(ctx, n.began, 1); err != nil {
		n.Kill()
		return nil, fmt.Errorf("%w\n%s", err, n.Log.Text())
	}
	return n, nil
}

func (d Desk) measureStored(ctx context.Context, c Comparison, s Seeding, size int, work string) (map[string]float64, error) {
	n, err := d.resume(ctx, s, size, work)
	if err != nil {
		return nil, err
	}
	defer n.Kill()
	serving := serve(ctx, []*node{n}, d.Profiles, d.post(false))
	defer serving.Stop()
	if err := serving.Send(ctx, 0, "first", "first", s.Body()); err != nil {
		return nil, err
	}
	first := time.Since(n.began)
	if err := settled(ctx, n); err != nil {
		return nil, err
	}
	rest, err := usageOf(serving.Processes)
	if err != nil {
		return nil, err
	}
	if all := serving.Profile; all != nil {
		serving.Profile = func(name string) func() error { return all(fmt.Sprint(size, "-", name)) }
	}
	c.Servers = 1
	found, err := c.measure(ctx, serving, c.Workloads[len(c.Workloads)-1])
	if err != nil {
		return nil, err
	}
	if err := n.stop(); err != nil {
		return nil, err
	}
	wait, takes, err := d.measureMove(ctx, n.dir, s.Body)
	if err != nil {
		return nil, fmt.Errorf("move the seat: %w", err)
	}
	found[firstReply], found[atRest] = first.Seconds(), float64(rest.memory)/(1<<20)
	found[anonAtRest] = float64(rest.anon) / (1 << 20)
	found[moveWait], found[moveTakes] = wait.Seconds(), takes.Seconds()
	return found, nil
}
