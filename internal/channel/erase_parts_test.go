package channel_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
)

// Split may make no part of a text.
func TestAnErasurePassesOverAPostWithoutParts(t *testing.T) {
	if err := channel.OutboxWithAnEmptyPost().StopErased(t.Context()); err != nil {
		t.Error(err)
	}
}
