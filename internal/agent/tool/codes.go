package tool

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// WithCodes returns t with errors that begin with a code: the refusal's, or else UNAVAILABLE.
func WithCodes(t Tool) Tool {
	call := t.call
	t.call = func(ctx context.Context, c Call, raw json.RawMessage) (any, error) {
		value, err := call(ctx, c, raw)
		if refused := errcode.Of(err); refused != nil {
			return nil, errcode.New(refused.Code, "%s: %s", refused.Code, refused.Message)
		}
		if err != nil {
			return nil, unheard(fmt.Errorf("UNAVAILABLE: %w", err))
		}
		return value, nil
	}
	return t
}

// Recorded reports whether calls of t are written to the journal before they are made.
func (t Tool) Recorded() bool { return t.Outside || t.Journaled }
