package child_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMain(m *testing.M) {
	child.KeepIfAsked()
	m.Run()
}
