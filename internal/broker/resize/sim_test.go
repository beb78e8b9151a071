package resize_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/resize"
)

// A world simulates a cluster as NATS runs it: a stream gains or loses one replica at a time, and only while it has a majority.
type world struct {
	rng     *rand.Rand
	voters  map[string]bool // whether each is online
	streams []*stream
}

type stream struct {
	replicas int
	peers    []string
}

func (w *world) online(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !w.voters[name] })
}

func (w *world) names() []string { return slices.Sorted(maps.Keys(w.voters)) }

func (w *world) hasMajority(of []string) bool { return len(w.online(of)) > len(of)/2 }

func (w *world) works() bool {
	return w.hasMajority(w.names()) && !slices.ContainsFunc(w.streams, func(s *stream) bool { return !w.hasMajority(s.peers) })
}

// migrate moves one stream by one replica towards its number.
func (w *world) migrate() {
	s := w.streams[w.rng.IntN(len(w.streams))]
	if !w.hasMajority(s.peers) {
		return
	}

	spare := slices.DeleteFunc(w.online(w.names()), func(name string) bool { return slices.Contains(s.peers, name) })
	switch {
	case len(s.peers) < s.replicas && len(spare) > 0:
		s.peers = append(s.peers, spare[0])
	case len(s.peers) > s.replicas:
		i := max(0, slices.IndexFunc(s.peers, func(name string) bool { return !w.voters[name] }))
		s.peers = slices.Delete(s.peers, i, i+1)
	}
}

// ask takes one step, as a node does that has no memory of the steps before.
func (w *world) ask(t *testing.T, want int) (done bool) {
	t.Helper()
	if !w.works() { // the streams would not describe themselves
		return false
	}

	var c resize.Cluster
	for _, name := range w.names() {
		c.Servers = append(c.Servers, resize.Server{Name: name, Online: w.voters[name]})
	}
	for i, s := range w.streams {
		c.Streams = append(c.Streams, resize.Stream{Name: fmt.Sprint(i), Replicas: s.replicas, Current: len(w.online(s.peers)), Scaling: len(s.peers) != s.replicas})
	}

	step, err := c.Next(want)
	if err != nil {
		return false
	}
	w.take(t, step, want)

	return step.Action == resize.Done
}

func (w *world) take(t *testing.T, step resize.Step, want int) {
	t.Helper()
	for i, s := range w.streams {
		if step.Action == resize.Scale && step.Target == fmt.Sprint(i) {
			s.replicas = want
		}
	}

	if step.Action == resize.Remove {
		if w.voters[step.Target] {
			t.Fatalf("%s is removed while it is online", step.Target)
		}
		delete(w.voters, step.Target)
		for _, s := range w.streams {
			s.peers = slices.DeleteFunc(s.peers, func(name string) bool { return name == step.Target })
		}
	}

	if !w.works() {
		t.Fatalf("%+v has cost a majority: %v", step, w.voters)
	}
	if step.Action == resize.Scale && len(w.online(w.names())) < len(w.voters) {
		t.Fatalf("%+v leaves it to NATS to keep away from the offline servers: %v", step, w.voters)
	}
}

// finish has the operator run so many servers, and repeat the command.
func (w *world) finish(t *testing.T, want int) {
	t.Helper()
	for i := 0; len(w.voters) < want; i++ {
		w.voters[fmt.Sprint("new", i)] = true
	}

	names := w.names()
	for range 1000 { // any servers that leave each stream a majority
		w.rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		for i, name := range names {
			w.voters[name] = i < want
		}
		if w.works() {
			break
		}
	}

	for range 1000 {
		if w.ask(t, want) {
			return
		}
		w.migrate()
	}
	t.Fatalf("the resize to %d does not end: %v", want, w.voters)
}

// Operators ask for either size at any time, while servers come and go. No step costs a majority, and from wherever that
// leaves the cluster, a repeated command ends with a whole one.
func TestResizesUnderFaults(t *testing.T) {
	for seed := range uint64(500) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := &world{rng: rand.New(rand.NewPCG(seed, 0)), voters: map[string]bool{"a": true, "b": true, "c": true}}
			for range 3 {
				w.streams = append(w.streams, &stream{3, w.names()})
			}

			for i := range w.rng.IntN(300) {
				switch roll := w.rng.IntN(10); {
				case roll == 0 && len(w.voters) < 5:
					w.voters[fmt.Sprint("s", i)] = true
				case roll == 1:
					w.voters[w.names()[w.rng.IntN(len(w.voters))]] = w.rng.IntN(3) > 0
				case roll < 6:
					w.migrate()
				default:
					w.ask(t, 3+2*w.rng.IntN(2))
				}
			}

			want := 3 + 2*w.rng.IntN(2)
			w.finish(t, want)
			for i, s := range w.streams {
				if len(w.voters) != want || len(w.online(s.peers)) != want {
					t.Errorf("done with the voters %v, and stream %d on %v", w.voters, i, s.peers)
				}
			}
		})
	}
}
