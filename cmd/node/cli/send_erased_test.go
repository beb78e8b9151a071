package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

func TestSendSaysThatErasedWorkMayHaveMadeACall(t *testing.T) {
	t.Parallel()
	for _, erased := range []bool{true, false} {
		cmd, c := &cobra.Command{}, &cli{now: time.Now, format: formatText}
		cmd.SetOut(io.Discard)
		err := c.sent(cmd, sendResult{ID: "m", Completion: &completion{Outcome: "stopped", Erased: erased}}, nil, "dev", time.Second)
		if err == nil || strings.Contains(err.Error(), "a call may already have been made") != erased {
			t.Errorf("erased is %t, and the error %v", erased, err)
		}
	}
}

func TestSendCallsOnlyACompletedFailureFinal(t *testing.T) {
	t.Parallel()
	for want, workKey := range map[string]*string{"is not run again": new("ab"), "an operator can still run it": nil} {
		cmd := &cobra.Command{}
		cmd.SetOut(io.Discard)
		c := &cli{now: time.Now, format: formatText}
		err := c.sent(cmd, sendResult{ID: "m", Completion: &completion{Outcome: "failed", WorkKey: workKey}}, nil, "dev", time.Second)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
