package repository_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// A killSwitch ends a holder's contact with the forge at one request, whose answer is lost.
type killSwitch struct {
	next    http.RoundTripper
	at      func(*http.Request) bool
	arrives bool
	dead    *atomic.Bool
}

func (k killSwitch) RoundTrip(r *http.Request) (*http.Response, error) {
	if !k.dead.Load() && !k.at(r) {
		return k.next.RoundTrip(r)
	}

	if !k.dead.Load() && k.arrives {
		if response, err := k.next.RoundTrip(r); err == nil {
			response.Body.Close()
		}
	}
	k.dead.Store(true)
	<-r.Context().Done()

	return nil, r.Context().Err()
}

// TestStatusSurvivesKills kills the holder at each request of an issue's life in turn, before and after the request arrives.
func TestStatusSurvivesKills(t *testing.T) {
	for _, arrives := range []bool{false, true} {
		killed := true
		for nth := int32(1); killed; nth++ {
			t.Run(fmt.Sprintf("%d-%t", nth, arrives), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { killed = liveWithKill(t, nth, arrives) })
			})
			killed = killed && !t.Failed()
		}
	}
}

func liveWithKill(t *testing.T, nth int32, arrives bool) (killed bool) {
	r := newStatusRig(t)
	var requests atomic.Int32
	kill := killSwitch{next: r.GitHub, arrives: arrives, dead: new(atomic.Bool), at: func(*http.Request) bool { return requests.Add(1) == nth }}
	r.transport = kill
	await := func(issue *forgetest.Issue, state string) {
		for range 20 {
			r.pass(5 * time.Second)
			if kill.dead.Load() && !killed {
				killed = true
				r.transport = r.GitHub
				r.restart()
			}
			if texts := r.statusComments(issue); len(texts) > 0 && strings.Contains(texts[0], state) {
				return
			}
		}
		t.Fatalf("the issue has the status comments %q, want %q", r.statusComments(issue), state)
	}

	issue := r.labelled("ada", "ada")
	r.restart()
	await(issue, "queued")
	j := r.launch(r.take("Greet")[0])
	await(issue, "running")

	r.Change(issue, func() { issue.Closed = true })
	r.end(j, events.JobDone, events.JobCompleted)
	await(issue, "finished")
	r.shows(issue, "**finished**")

	return killed
}
