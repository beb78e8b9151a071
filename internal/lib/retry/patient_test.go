package retry_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestPatienceEndsWithTheWork(t *testing.T) {
	work, end := context.WithCancel(t.Context())
	detached := context.WithoutCancel(retry.Patient(work))
	during := retry.IsPatient(detached)
	end()

	if !during || retry.IsPatient(detached) || retry.IsPatient(t.Context()) {
		t.Errorf("patient during the work: %v; after it: %v; unmarked: %v", during, retry.IsPatient(detached), retry.IsPatient(t.Context()))
	}
}
