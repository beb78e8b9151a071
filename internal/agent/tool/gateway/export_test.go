package gateway

import (
	"context"
	"time"
)

// Early has the gateway tell clients after this time that their calls are under way.
func (g *Gateway) Early(after time.Duration) { g.early = after }

// Call does a call of the first tool, as a request does.
func (t *Session) Call(ctx context.Context) { _, _ = t.call(ctx, t.tools[0], request{}) }
