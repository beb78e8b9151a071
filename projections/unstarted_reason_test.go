package projections_test

import (
	"testing"

	"github.com/seat-tenure/tenure/projections"
)

func TestOtherReasonsAreNoStartError(t *testing.T) {
	if why, failed := (&projections.Ended{Reason: "restored after a fire"}).StartError(); why != "" || failed {
		t.Errorf("got %q, %v", why, failed)
	}
}
