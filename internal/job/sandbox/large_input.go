package sandbox

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/events"
)

// A launch's input grows with every question and answer, and may not fit into a request. The host of the sandbox then
// fetches it in chunks while it handles the start, so no node is left with half an upload to clean up.
const (
	maxInlineInput = 64 << 10
	inputChunk     = 512 << 10 // fits into a reply as base64
)

// remoteInput names an Input, encoded as JSON, that a node offers until its request ends.
type remoteInput struct {
	Node string `json:"node"`
	Key  string `json:"key"`
}

type chunkArgs struct {
	Key    string `json:"key"`
	Offset int    `json:"offset"`
}

// offerInput returns the arguments of a start. The caller calls withdraw when the request has ended.
func (r *Router) offerInput(ref Ref, in Input) (_ startArgs, withdraw func()) {
	encoded, _ := json.Marshal(in) // strings always encode
	if len(encoded) <= maxInlineInput {
		return startArgs{Ref: ref, Input: in}, func() {}
	}
	key := rand.Text()
	r.offered.Store(key, encoded)
	return startArgs{Ref: ref, Remote: &remoteInput{r.start.Self.NodeID(), key}}, func() { r.offered.Delete(key) }
}

func (r *Router) serveChunk(_ context.Context, a chunkArgs) ([]byte, error) {
	value, _ := r.offered.Load(a.Key)
	encoded, found := value.([]byte)
	if !found || a.Offset < 0 || a.Offset > len(encoded) {
		return nil, fmt.Errorf("%w: the launch no longer offers this part of its input", events.ErrUnavailable)
	}
	return encoded[a.Offset:min(len(encoded), a.Offset+inputChunk)], nil
}

func (r *Router) fetchInput(ctx context.Context, a startArgs) (in Input, _ error) {
	if a.Remote == nil {
		return a.Input, nil
	}
	for encoded := []byte(nil); ; {
		chunk, err := r.chunk.Call(ctx, a.Remote.Node, chunkArgs{a.Remote.Key, len(encoded)})
		if err != nil {
			return in, err
		}
		if encoded = append(encoded, chunk...); len(chunk) < inputChunk {
			err = json.Unmarshal(encoded, &in)
			return in, err
		}
	}
}
