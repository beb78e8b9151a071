package review_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/companydiff"
	"github.com/seat-tenure/tenure/internal/fleet/review"
)

func TestASandboxsSetupIsHiddenLikeItsCommand(t *testing.T) {
	const before = "roles: [{handle: dev, sandbox: {command: [agent, one], setup: [make, one]}}]"
	after := strings.ReplaceAll(before, "one", "two")

	changes := review.Compare("ada", []byte(after), []review.Revision{{Number: 1, Document: []byte(before)}}).Changes
	if len(changes) != 2 {
		t.Fatalf("got %d changes, want 2", len(changes))
	}
	for _, c := range changes {
		if *c.Before != companydiff.Hidden || *c.After != companydiff.Hidden {
			t.Errorf("%s shows %q and %q", c.Path, *c.Before, *c.After)
		}
	}
}
