package sandbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
)

// LostAfter returns how long a sandbox may go unpolled in a fleet with that lease TTL. It must outlast a change
// of the node that polls.
func LostAfter(spec events.SandboxSpec, leaseTTL time.Duration) time.Duration {
	return max(spec.LostAfter.Duration(), 3*leaseTTL)
}

// Router is the Provider for all sandboxes of a fleet. It runs provider programs on this node, and sends the verbs
// of a local sandbox to the node that hosts it.
type Router struct {
	Local, Program Provider
	LeaseTTL       time.Duration
	// Gone returns how long a node is known to have been absent from the fleet.
	Gone func(ctx context.Context, node string) (time.Duration, error)
	// ReadLocal is the method Read of this node's Machine.
	ReadLocal func(ctx context.Context, ref Ref, file File, offset int64) (Chunk, error)

	read  peer.Method[readArgs, Chunk]
	start peer.Method[startArgs, *StartError]
	poll  peer.Method[pollArgs, Status]
	stop  peer.Method[Ref, struct{}]
	chunk peer.Method[chunkArgs, []byte]

	offered sync.Map // the large inputs of starts under way, by remoteInput.Key
}

type startArgs struct {
	Ref   Ref   `json:"ref"`
	Input Input `json:"input"`
	// Remote, unless nil, stands for Input.
	Remote *remoteInput `json:"remote,omitempty"`
}

type pollArgs struct {
	Ref Ref           `json:"ref"`
	TTL events.Millis `json:"ttl_ms"`
}

// Serve connects the router to the other nodes. Call it before any other method, and before the bus runs.
func (r *Router) Serve(bus peer.Bus, self events.Incarnation) {
	r.start = peer.Method[startArgs, *StartError]{Name: "sandbox-start", Bus: bus, Self: self,
		Handle: func(ctx context.Context, a startArgs) (failed *StartError, err error) {
			in, err := r.fetchInput(ctx, a)
			if err != nil {
				return nil, err
			}
			if err = r.provider(a.Ref).Start(ctx, a.Ref, in); errors.As(err, &failed) {
				return failed, nil // as a reply, because the bus drops an error's type
			}
			return nil, err
		}}
	r.poll = peer.Method[pollArgs, Status]{Name: "sandbox-poll", Bus: bus, Self: self,
		Handle: func(ctx context.Context, a pollArgs) (Status, error) {
			return r.provider(a.Ref).Poll(ctx, a.Ref, a.TTL.Duration())
		}}
	r.stop = peer.Method[Ref, struct{}]{Name: "sandbox-stop", Bus: bus, Self: self,
		Handle: func(ctx context.Context, ref Ref) (struct{}, error) {
			return struct{}{}, r.provider(ref).Stop(ctx, ref)
		}}
	r.chunk = peer.Method[chunkArgs, []byte]{Name: "sandbox-input", Bus: bus, Self: self, Handle: r.serveChunk}
	r.read = peer.Method[readArgs, Chunk]{Name: "sandbox-bundle", Bus: bus, Self: self,
		Handle: func(ctx context.Context, a readArgs) (Chunk, error) { return r.ReadLocal(ctx, a.Ref, a.File, a.Offset) }}

	r.read.Serve()
	r.chunk.Serve()
	r.start.Serve()
	r.poll.Serve()
	r.stop.Serve()
}

func (r *Router) provider(ref Ref) Provider {
	if ref.Spec.Local() {
		return r.Local
	}
	return r.Program
}

// node returns the node that handles the sandbox's verbs.
func (r *Router) node(ref Ref) string {
	if ref.Node != "" {
		return ref.Node
	}
	return r.start.Self.NodeID()
}

// Start implements Provider.
func (r *Router) Start(ctx context.Context, ref Ref, in Input) error {
	ref.Spec.LostAfter = events.MillisOf(LostAfter(ref.Spec, r.LeaseTTL))
	if ref.Spec.Model != nil {
		in.PollWithin = events.MillisOf(max(r.LeaseTTL, minPollWithin))
	}
	if ref.Spec.Model != nil && ref.Spec.Checkpoint > 0 { // its admission must end before a quick retry can begin
		in.PollWithin = events.MillisOf(r.LeaseTTL)
	}

	args, withdraw := r.offerInput(ref, in)
	defer withdraw()
	failed, err := r.start.Call(ctx, r.node(ref), args)
	if failed != nil {
		return failed
	}
	return err
}

// Poll implements Provider.
func (r *Router) Poll(ctx context.Context, ref Ref, ttl time.Duration) (Status, error) {
	return r.poll.Call(ctx, r.node(ref), pollArgs{ref, events.MillisOf(ttl)})
}

// Stop implements Provider. A local sandbox whose node has been gone for long enough has ended by itself, and that
// node removes its files if it returns.
func (r *Router) Stop(ctx context.Context, ref Ref) error {
	if ended, err := StopAfter(ref, r.Absence(ctx, ref), r.LeaseTTL); err != nil || ended {
		return err
	}

	_, err := r.stop.Call(ctx, r.node(ref), ref)

	return err
}

// StopAfter decides about the stop of a sandbox whose node has been absent for some time. The node is to be asked unless the
// sandbox has ended by itself, or the stop fails for now. After a quick retry it is tried for long, and requests that take their time
// to fail would delay the seat's other stops.
func StopAfter(ref Ref, absent, leaseTTL time.Duration) (ended bool, _ error) {
	ended = absent > 0 && absent >= LostAfter(ref.Spec, leaseTTL)
	if !ended && ref.Spec.Checkpoint > 0 && absent > leaseTTL {
		return false, fmt.Errorf("%w: node %s is absent", events.ErrUnavailable, ref.Node)
	}

	return ended, nil
}

// Absence returns for how long the node of a local sandbox is known to have been absent. Unknown presence is not absence, so it
// is 0 if that cannot be read.
func (r *Router) Absence(ctx context.Context, ref Ref) time.Duration {
	if r.node(ref) == r.stop.Self.NodeID() {
		return 0
	}

	gone, err := r.Gone(ctx, ref.Node)
	if err != nil {
		return 0
	}

	return gone
}
