package child_test

import (
	"testing"

	"github.com/seat-tenure/tenure/child"
)

func TestMain(m *testing.M) {
	child.KeepIfAsked()
	m.Run()
}
