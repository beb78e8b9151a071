package watchdog_test

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
)

const dogTTL = 3 * time.Second

// watch runs a watchdog in a bubble and returns it with what it did.
func watch(t *testing.T, now clock.Source) (dog *watchdog.Dog, stderr *bytes.Buffer, code *atomic.Int64, stop func()) {
	t.Helper()
	stderr, code = &bytes.Buffer{}, &atomic.Int64{}
	dog = watchdog.New(dogTTL, now, stderr, func(c int) { code.Store(int64(c)) })
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); _ = dog.Run(ctx) }()
	return dog, stderr, code, func() { cancel(); <-done }
}

// TestWatchdogEndsAStalledProcess: a duty that does not turn for longer than the
// TTL ends the process with 75 and one line that names it (X1).
func TestWatchdogEndsAStalledProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dog, stderr, code, stop := watch(t, clock.FromTime)
		defer stop()
		dog.Watch("heartbeat")
		time.Sleep(dogTTL - time.Millisecond)
		synctest.Wait()
		if code.Load() != 0 {
			t.Fatalf("ended before the TTL: %s", stderr)
		}
		time.Sleep(dogTTL)
		synctest.Wait()
		if code.Load() != watchdog.ExitWedged || strings.Count(stderr.String(), "\n") != 1 || !strings.Contains(stderr.String(), "heartbeat") {
			t.Errorf("exit code %d, stderr %q; want 75 and one line naming the duty", code.Load(), stderr)
		}
	})
}

// stuckRenewals answer as the shell does until stuck, and then never, whatever
// their context says.
type stuckRenewals struct {
	seat.Leases
	stuck atomic.Bool
	free  chan struct{}
}

func (s *stuckRenewals) Renew(ctx context.Context, ts []commands.Tenure) []commands.Renewed {
	if s.stuck.Load() {
		<-s.free
	}
	return s.Leases.Renew(ctx, ts)
}

// TestWatchdogWatchesTheHeartbeat: a host's heartbeat is a duty. While it turns
// the process lives, and once a round hangs it ends (X1).
func TestWatchdogWatchesTheHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dog, stderr, code, stop := watch(t, clock.FromTime)
		defer stop()
		f := seattest.New(t, dogTTL)
		renewals := &stuckRenewals{free: make(chan struct{})}
		f.Start(seattest.Config{ID: "a", Watchdog: dog, Leases: func(l seat.Leases) seat.Leases {
			renewals.Leases = l
			return renewals
		}})
		f.Advance(5 * dogTTL)
		synctest.Wait()
		if code.Load() != 0 {
			t.Fatalf("ended while the heartbeat turned: %s", stderr)
		}
		renewals.stuck.Store(true)
		f.Advance(2*dogTTL + dogTTL/2)
		synctest.Wait()
		close(renewals.free)
		if code.Load() != watchdog.ExitWedged || !strings.Contains(stderr.String(), "heartbeat") {
			t.Errorf("exit code %d, stderr %q; want 75 for the heartbeat", code.Load(), stderr)
		}
	})
}

// stuckClaims never answer the claim of a seat, whatever their context says.
type stuckClaims struct {
	seat.Leases
	free chan struct{}
}

func (s stuckClaims) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	<-s.free
	return s.Leases.ClaimEach(ctx, cs, unseen)
}

// TestWatchdogWatchesTheSweep: a pass is a duty too, and so is an idle one. What
// keeps to its own bound, as a broker that is away makes it wait, is no stall; what
// does not is one (X1).
func TestWatchdogWatchesTheSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dog, stderr, code, stop := watch(t, clock.FromTime)
		defer stop()
		f := seattest.New(t, dogTTL)
		claims := stuckClaims{free: make(chan struct{})}
		a := f.Start(seattest.Config{ID: "a", Watchdog: dog, Leases: func(l seat.Leases) seat.Leases {
			claims.Leases = l
			return claims
		}})
		f.Advance(time.Minute) // nothing to claim: idle passes
		a.Conn.Faults.CutOff(true)
		f.Advance(3 * time.Minute) // passes that wait for the broker
		a.Conn.Faults.CutOff(false)
		f.Seats("dev")
		f.Advance(time.Minute)
		synctest.Wait()
		if code.Load() != 0 {
			t.Fatalf("ended with %d although every wait has a bound: %s", code.Load(), stderr)
		}
		f.Advance(3 * time.Minute)
		synctest.Wait()
		close(claims.free)
		if code.Load() != watchdog.ExitWedged || !strings.Contains(stderr.String(), "sweep") {
			t.Errorf("exit code %d, stderr %q; want 75 for the sweep", code.Load(), stderr)
		}
	})
}

// TestWatchdogStandsDown: a duty that beats, one that has ended, and a shutdown
// are no stalls (X2).
func TestWatchdogStandsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dog, stderr, code, stop := watch(t, clock.FromTime)
		beating, ended := dog.Watch("beating"), dog.Watch("ended")
		ended.Done()
		for range 10 {
			time.Sleep(dogTTL / 2)
			beating.Waits(0)
		}
		stop() // a shutdown begins; the duty may stall from here on
		time.Sleep(3 * dogTTL)
		synctest.Wait()
		if code.Load() != 0 {
			t.Errorf("ended with %d: %s", code.Load(), stderr)
		}
	})
}

// TestCase7PauseIsNoStall: a gap in which the watchdog did not run either, a
// stopped process or a suspended machine, is no stall, and takes nothing from a wait
// that has a bound of its own; a stall after it is one (X3). The shorter pause is barely
// longer than the TTL.
func TestCase7PauseIsNoStall(t *testing.T) {
	for _, pause := range []time.Duration{dogTTL * 4 / 3, 3 * dogTTL} {
		synctest.Test(t, func(t *testing.T) {
			var skipped atomic.Int64 // time that passed while nothing here ran
			now := func() clock.Instant { return clock.FromTime().Add(time.Duration(skipped.Load())) }
			dog, stderr, code, stop := watch(t, now)
			defer stop()
			duty, tick := dog.Watch("heartbeat"), dog.Watch("tick")
			time.Sleep(dogTTL / 4)
			tick.Waits(time.Hour)
			skipped.Store(int64(pause))
			time.Sleep(dogTTL / 4)
			duty.Waits(0)
			synctest.Wait()
			if code.Load() != 0 {
				t.Fatalf("a pause of %v ended the process: %s", pause, stderr)
			}
			for range 8 {
				time.Sleep(dogTTL / 2)
				duty.Waits(0)
			}
			synctest.Wait()
			if code.Load() != 0 {
				t.Fatalf("a pause in a wait that may take an hour ended the process: %s", stderr)
			}
			time.Sleep(2 * dogTTL)
			synctest.Wait()
			if code.Load() != watchdog.ExitWedged || !strings.Contains(stderr.String(), "heartbeat") {
				t.Errorf("a stall after the pause did not end the process: %s", stderr)
			}
		})
	}
}

// TestWatchdogEndsWhereNobodyReads: the process ends with 75 although its stderr takes
// nothing any more (X3).
func TestWatchdogEndsWhereNobodyReads(t *testing.T) {
	if os.Getenv(wedged) != "" {
		dog := watchdog.New(50*time.Millisecond, clock.System, os.Stderr, os.Exit)
		dog.Watch("heartbeat")
		_ = dog.Run(t.Context())
		t.Fatal("it went on")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	_ = w.SetWriteDeadline(time.Now())
	for err == nil { // until it takes no more, as once nobody reads
		_, err = w.Write(make([]byte, 4096))
	}
	// The test ends by the child's end. Were it not to come, the deadline ends the child.
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
	cmd.Env, cmd.Stderr = append(os.Environ(), wedged+"=1"), w
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != watchdog.ExitWedged {
		t.Errorf("it ended with %v, want code %d", err, watchdog.ExitWedged)
	}
}

// wedged makes this binary a process whose heartbeat stands still.
const wedged = "SEAT_TEST_WEDGED"
