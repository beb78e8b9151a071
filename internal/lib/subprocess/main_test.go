package subprocess_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	m.Run()
}
