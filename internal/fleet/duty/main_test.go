package duty_test

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, natstest.Leaks()...) }
