package forge_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

func TestAStatedReasonIsNoFlood(t *testing.T) {
	for err, want := range map[error]bool{
		forge.ErrTooLong: true, context.DeadlineExceeded: true, &forge.LimitError{}: false, &forge.RefusedError{}: false,
	} {
		if got := forge.MayBeFlood(fmt.Errorf("list: %w", err)); got != want {
			t.Errorf("%T: got %v, want %v", err, got, want)
		}
	}
}
