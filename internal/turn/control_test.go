package turn_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

// holdingJob holds the seat, or with lanes its conversation a.
type holdingJob struct{}

func (holdingJob) Holding(string) string          { return "job" }
func (holdingJob) Holds(string) map[string]string { return map[string]string{"a": "job"} }

// TestASeatThatAJobHoldsHearsControlMail: the decision may be stored by another node, and must not wait for a heartbeat.
func TestASeatThatAJobHoldsHearsControlMail(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 2} {
		t.Run(fmt.Sprint("concurrency ", n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a := fleetOf(t), &agent{}
				d := sit(t, f, a, func(w *turn.Worker) {
					w.Jobs, w.Runs, w.Concurrency = decidedJobs{}, holdingJob{}, func(string) int { return n }
				})
				sayIn(t, f, "a", "a1")
				synctest.Wait()
				d.inboxes.JobsChanged("dev")
				synctest.Wait()
				decision := events.Mail{Handle: "dev", Mailbox: events.Control, ID: "job", Type: "decided", Conversation: "a", Time: time.Now(), Data: json.RawMessage(`{}`)}
				if _, err := f.Op.Send(t.Context(), decision); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if got := a.ids(); !slices.Equal(got, []string{"job"}) {
					t.Errorf("it ran %q, want only the job", got)
				}
			})
		})
	}
}
