package notify_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/notify"
)

var (
	epoch    = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	channels = map[string]string{"slack": "UADA", "email": "ada@shop"}
)

// TestPlanTellsOfEachWaitOnce lets jobs come, be reminded of and go at random. Each must be told of on each channel,
// at most once before its reminder and once after, and the record must end empty.
func TestPlanTellsOfEachWaitOnce(t *testing.T) {
	for seed := range uint64(10) {
		random, r, now := rand.New(rand.NewPCG(seed, 0)), notify.Record{Handle: "ada"}, epoch
		var waits []notify.Wait
		told := map[string]int{}
		step := func(d time.Duration) {
			now = now.Add(d)
			r = notify.Plan(r, "desk", channels, waits, now)
			for i, n := range r.Notices {
				for _, j := range n.Jobs {
					if !n.Done {
						told[fmt.Sprint(n.Via, j.Job, j.Reminder)]++
					}
				}
				r.Notices[i].Done = true
			}
		}
		for i := range 200 {
			switch k := random.IntN(len(waits) + 1); {
			case k == len(waits) || i%2 == 0:
				waits = append(waits, notify.Wait{Seat: "s", Job: fmt.Sprint("job-", i)})
			case i%3 == 0:
				waits = slices.Delete(waits, k, k+1)
			default:
				waits[k].Reminder = true
			}
			step(time.Duration(1+random.IntN(20)) * time.Second)
		}
		for range 30 {
			step(24 * time.Hour) // longer than the outbox remembers
		}
		for _, w := range waits {
			if told[fmt.Sprint("slack", w.Job, w.Reminder)] != 1 || told[fmt.Sprint("email", w.Job, w.Reminder)] != 1 {
				t.Errorf("seed %d: not told once of %v", seed, w)
			}
		}
		for what, times := range told {
			if times > 1 {
				t.Errorf("seed %d: %s was told %d times", seed, what, times)
			}
		}
		waits = nil
		step(time.Second)
		if step(time.Hour); r.Notices != nil {
			t.Errorf("seed %d: %d notices stay", seed, len(r.Notices))
		}
	}
}

func TestRecordFitsAMessageOfTheBroker(t *testing.T) {
	r := notify.Record{Handle: "ada"}
	var waits []notify.Wait
	for i := range 3000 {
		waits = append(waits, notify.Wait{Seat: "support", Job: fmt.Sprintf("job-%032d", i)})
	}
	for i := range 300 {
		r = notify.Plan(r, "desk", channels, waits, epoch.Add(time.Duration(i)*time.Minute))
	}
	listed := 0
	for _, n := range r.Notices {
		if listed += len(n.Jobs); n.Via == "slack" && len(n.Jobs) > 10 {
			t.Fatalf("a message in Slack has %d jobs", len(n.Jobs))
		}
	}
	if data, _ := json.Marshal(r); listed != 2000 || len(data) > 300<<10 {
		t.Errorf("%d jobs in %d bytes", listed, len(data))
	}
}

// TestRevokedLinksAreReplacedAFewTimes plays an autoresponder that quotes each notice.
func TestRevokedLinksAreReplacedAFewTimes(t *testing.T) {
	r := notify.Plan(notify.Record{Handle: "ada"}, "desk", map[string]string{"email": "ada@shop"}, []notify.Wait{{Job: "a"}, {Job: "b"}}, epoch)
	for i := 0; i < len(r.Notices) && i < 10; i++ {
		names := map[string]bool{}
		for k := range r.Notices[i].Jobs {
			r.Notices[i].Jobs[k].Links, names[fmt.Sprint(i, k)] = []events.NoticeLink{{Name: fmt.Sprint(i, k)}}, true
		}
		r = notify.Revoke(r, names, epoch)
		if again := notify.Revoke(r, names, epoch.Add(time.Second)); !reflect.DeepEqual(again, r) || !r.Notices[i].Jobs[1].Links[0].Revoked {
			t.Fatalf("revoking gave %+v, and repeating it %+v", r, again)
		}
	}
	if len(r.Notices) != 4 {
		t.Errorf("%d messages, want the first and three more", len(r.Notices))
	}
}

func TestNewAddressIsToldOfWhatWaits(t *testing.T) {
	waits := []notify.Wait{{Seat: "s", Job: "a"}}
	// plan returns the channels of the messages that are new.
	plan := func(r *notify.Record, addresses map[string]string) (due []string) {
		*r = notify.Plan(*r, "desk", addresses, waits, epoch)
		for i, n := range r.Notices {
			if !n.Done {
				due = append(due, n.Via)
			}
			r.Notices[i].Done = true
		}
		return due
	}
	r := notify.Record{Handle: "ada"}
	for i, step := range []struct {
		slack, email string
		olderBuild   bool // wrote the record
		want         []string
	}{
		{slack: "U1", email: "a@x", want: []string{"slack", "email"}},
		{slack: "U1", email: "a@x", olderBuild: true},
		{slack: "U1", email: "b@x", want: []string{"email"}},
		{slack: "U2", email: "b@x", want: []string{"slack"}},
		{slack: "U2"},
		{slack: "U2", email: "b@x"},
		{slack: "U2"},
		{slack: "U2", email: "a@x", want: []string{"email"}},
	} {
		if step.olderBuild {
			r.Addresses = nil
		}
		if got := plan(&r, map[string]string{"slack": step.slack, "email": step.email}); !slices.Equal(got, step.want) {
			t.Errorf("step %d: sent through %q, want %q", i, got, step.want)
		}
	}
}

func TestAChannelThatIsTurnedOffSendsNothingMore(t *testing.T) {
	waits := []notify.Wait{{Seat: "s", Job: "a"}}
	r := notify.Plan(notify.Record{Handle: "ada"}, "desk", channels, waits, epoch)
	r = notify.Plan(r, "desk", map[string]string{"slack": channels["slack"]}, waits, epoch)
	if len(r.Notices) != 1 || r.Notices[0].Via != "slack" {
		t.Errorf("due: %+v", r.Notices)
	}
}

// A record that differs from what is read back would be written again in every pass.
func TestAPlanWithoutWaitsChangesNothing(t *testing.T) {
	r := notify.Record{Handle: "ada"}
	if got := notify.Plan(r, "desk", map[string]string{"email": "a@x"}, nil, epoch); !reflect.DeepEqual(got, r) {
		t.Errorf("got %#v", got)
	}
}
