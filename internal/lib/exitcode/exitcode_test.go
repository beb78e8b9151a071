package exit_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestExitCode proves that the code of a wrapped Error is found.
func TestExitCode(t *testing.T) {
	for want, err := range map[int]error{
		exit.Fine:   nil,
		exit.Failed: errors.New("x"),
		exit.Wedged: fmt.Errorf("stop: %w", &exit.Error{Code: exit.Wedged, Err: errors.New("x")}),
	} {
		if got := exit.CodeOf(err); got != want {
			t.Errorf("%v: got %d, want %d", err, got, want)
		}
	}
}
