package sandbox

import (
	"io"

	"github.com/seat-tenure/tenure/internal/model/modelproxy"
)

// StepLog returns the two ends of a keeper's log of steps.
func StepLog(to io.Writer, secrets ...string) (add func(modelproxy.Step), closeLog func()) {
	l := newStepLog(to, newRedactor(secrets).hide)
	return l.add, l.close
}
