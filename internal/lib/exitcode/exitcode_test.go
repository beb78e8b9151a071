package exitcode_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestExitCode proves that the code of a wrapped Error is found.
func TestExitCode(t *testing.T) {
	for want, err := range map[int]error{
		exitcode.Fine:   nil,
		exitcode.Failed: errors.New("x"),
		exitcode.Wedged: fmt.Errorf("stop: %w", &exitcode.Error{Code: exitcode.Wedged, Err: errors.New("x")}),
	} {
		if got := exitcode.CodeOf(err); got != want {
			t.Errorf("%v: got %d, want %d", err, got, want)
		}
	}
}
