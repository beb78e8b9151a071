package schedule_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const ttl = 45 * time.Second

// fleet has an event log in memory and no nodes, so that weeks can pass.
type fleet struct {
	*seattest.Fleet
	tb           testing.TB
	revisions    []company.Company
	applied      []time.Time
	paused, busy bool
	done         int // how many of the oldest mails are done even so
}

func inFleet(t *testing.T, day string, test func(*testing.T, *fleet)) {
	synctest.Test(t, func(t *testing.T) {
		start, _ := time.Parse(time.DateOnly, day)
		time.Sleep(time.Until(start))
		f := &fleet{Fleet: seattest.New(t, ttl), tb: t}
		f.Seats("a")
		leveltest.Raise(t, f.Conn)
		test(t, f)
	})
}

// apply gives the seat a these schedules.
func (f *fleet) apply(schedules string) {
	f.applyRoles("{handle: a, runner: {echo: {}}, schedules: [" + schedules + "]}")
}

func (f *fleet) applyRoles(roles string) {
	c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: ["+roles+"]"))
	if err != nil {
		f.tb.Fatal(err)
	}
	f.revisions, f.applied = append(f.revisions, c), append(f.applied, time.Now())
}

func (f *fleet) InForce() (company.Company, uint64) {
	return f.revisions[len(f.revisions)-1], uint64(len(f.revisions))
}

func (f *fleet) Revision(_ context.Context, n uint64) (company.Company, time.Time, error) {
	return f.revisions[n-1], f.applied[n-1], nil
}

// AllFired lags as far as it may.
func (f *fleet) AllFired(context.Context) ([]events.ScheduleFired, error) { return nil, nil }
func (f *fleet) BrokerTime(context.Context) (time.Time, error)            { return time.Now(), nil }
func (f *fleet) Paused(string) (bool, error)                              { return f.paused, nil }

// Unfinished returns no mail unless the seat is busy.
func (f *fleet) Unfinished(ctx context.Context, handle string, after uint64, limit int) (all []schedule.Sent, _ error) {
	for f.busy && len(all) < limit {
		m, err := f.Conn.Stream(events.StreamMail).Next(ctx, f.Subjects.Mail(handle, events.Inbox), after+1)
		if err != nil || m.Seq <= after {
			break
		}
		after = m.Seq
		if id := m.Header.Get(events.HeaderID); !slices.Contains(f.mailIDs()[:f.done], id) {
			all = append(all, schedule.Sent{ID: id, Seq: m.Seq})
		}
	}
	return all, nil
}

func (f *fleet) scheduler() *schedule.Scheduler {
	shell := commands.New(broker.NewLog(f.Conn), f.Subjects, f.Boot("n"))
	return &schedule.Scheduler{Fleet: f, Writer: shell, TTL: ttl, Now: time.Now, Log: slog.New(slog.DiscardHandler)}
}

func (f *fleet) tick(s *schedule.Scheduler, after time.Duration) {
	f.Advance(after)
	if err := s.Tick(f.tb.Context()); err != nil {
		f.tb.Fatal(err)
	}
}

// send sends the mail of the first schedule by hand.
func (f *fleet) send(id string) {
	m := schedule.Mail("a", f.revisions[0].Roles[0].Schedules[0], id)
	m.Time = time.Now()
	if _, err := f.Op.Send(f.tb.Context(), m); err != nil {
		f.tb.Fatal(err)
	}
}

func (f *fleet) fired(name string) (all []events.ScheduleFired) {
	for r, err := range broker.FactsOf(f.Conn, events.StreamFleet).After(f.tb.Context(), f.Subjects.Schedule("a", name), 0) {
		if err != nil {
			f.tb.Fatal(err)
		}
		all = append(all, r.Event.(events.ScheduleFired))
	}
	return all
}

func (f *fleet) mailIDs() (ids []string) {
	for seq := uint64(0); ; {
		m, err := f.Conn.Stream(events.StreamMail).Next(f.tb.Context(), f.Subjects.Mail("a", events.Inbox), seq+1)
		if err != nil {
			return ids
		}
		seq, ids = m.Seq, append(ids, m.Header.Get(events.HeaderID))
	}
}

func (f *fleet) expect(name, want string) {
	f.tb.Helper()
	var got []string
	for _, e := range f.fired(name) {
		got = append(got, fmt.Sprint(e.Due.Format("15:04 "), e.Outcome, " ", e.Missed))
	}
	if strings.Join(got, ", ") != want {
		f.tb.Errorf("%s has the records %q, want %q", name, got, want)
	}
}

// crashing is a node that dies between the mail and its record.
type crashing struct{ schedule.Writer }

func (crashing) RecordFired(context.Context, events.ScheduleFired, uint64) error {
	return events.ErrUnavailable
}

// TestCase31DutyMovesAcrossClockChanges moves the duty 1,200 times, with crashes, outages and a former holder that goes on
// ticking. Each due time is accounted for once, and has mail exactly if it is recorded as sent.
func TestCase31DutyMovesAcrossClockChanges(t *testing.T) {
	for i, c := range [][2]string{
		{"Europe/Berlin", "2027-03-27"}, {"Europe/Berlin", "2027-10-30"}, {"Australia/Lord_Howe", "2027-04-03"},
		{"Australia/Lord_Howe", "2027-10-02"}, {"America/Santiago", "2027-04-03"}, {"America/Santiago", "2027-09-04"},
	} {
		inFleet(t, c[1], func(t *testing.T, f *fleet) {
			f.apply(fmt.Sprintf(`{name: night, cron: "15,45 23,0-3 * * *", timezone: %s}, {name: hourly, cron: "20 * * * *", timezone: %[1]s}`, c[0]))
			draw, former := rand.New(rand.NewPCG(uint64(i), 0)), f.scheduler()
			for range 200 {
				f.Advance(time.Duration(1+draw.IntN([]int{20, 20, 20, 90}[draw.IntN(4)])) * time.Minute)
				if dying := f.scheduler(); draw.IntN(3) == 0 {
					dying.Writer = crashing{dying.Writer}
					_ = dying.Tick(t.Context())
				}
				holder, stale := f.scheduler(), make(chan error)
				go func() { stale <- former.Tick(t.Context()) }()
				f.tick(holder, 0)
				if err := <-stale; err != nil {
					t.Fatal(err)
				}
				former = holder
			}
			var sent []string
			for _, s := range f.revisions[0].Roles[0].Schedules {
				times, _ := schedule.Timetable(s.Timing)
				due := f.applied[0]
				for _, e := range f.fired(s.Name) {
					for range e.Missed + 1 {
						due = times.Next(due)
					}
					if !e.Due.Equal(due) {
						t.Fatalf("%v: got %+v, want it due at %v", c, e, due)
					}
					if e.Outcome == events.FireSent {
						sent = append(sent, "schedule:"+s.Name+":"+due.Format(time.RFC3339))
					}
				}
				if !times.Next(due).After(time.Now()) {
					t.Errorf("%v: %s stopped at %v", c, s.Name, due)
				}
			}
			slices.Sort(sent)
			if got := slices.Compact(slices.Sorted(slices.Values(f.mailIDs()))); !slices.Equal(got, sent) || len(sent) < 40 {
				t.Errorf("%v: mailed %q, recorded as sent %q", c, got, sent)
			}
		})
	}
}

// TestCase31ClocksApart moves the duty 20 times between two nodes whose clocks are 40 s apart, and leaves it unserved
// over one due time. Each minute is mailed once.
func TestCase31ClocksApart(t *testing.T) {
	inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
		f.apply(`{name: s, cron: "* * * * *"}`)
		nodes := []*schedule.Scheduler{f.scheduler(), f.scheduler()}
		nodes[1].Now = func() time.Time { return time.Now().Add(40 * time.Second) }
		for move := range 21 {
			for range 50 {
				f.tick(nodes[move%2], time.Second)
			}
			if move == 0 {
				f.Advance(20 * time.Second)
			}
		}
		var want []string
		for minute := 1; minute <= 17; minute++ {
			want = append(want, fmt.Sprintf("schedule:s:2027-03-01T00:%02d:00Z", minute))
		}
		if got := f.mailIDs(); !slices.Equal(got, want) {
			t.Errorf("mailed %q", got)
		}
	})
}

// TestNoRepeatAfterTheLedgerForgot moves the duty eight days after a monthly fire (K1).
func TestNoRepeatAfterTheLedgerForgot(t *testing.T) {
	if company.MaxCatchup >= broker.CompletionsStay {
		t.Error("a schedule can fire again after the ledger forgot its mail")
	}
	inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
		f.apply(`{name: s, cron: "0 8 1 * *", catchup: 24h}`)
		f.tick(f.scheduler(), 8*time.Hour)
		f.tick(f.scheduler(), 8*24*time.Hour)
		f.expect("s", "08:00 sent 0")
		if got := f.mailIDs(); !slices.Equal(got, []string{"schedule:s:2027-03-01T08:00:00Z"}) {
			t.Errorf("mailed %q", got)
		}
	})
}

func TestOutcomes(t *testing.T) {
	inFleet(t, "2027-03-01", func(_ *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1h}, {name: daily, cron: "0 2 * * *"}, {name: strict, every: 1h, catchup: 10s}`)
		s := f.scheduler()
		f.tick(s, 90*time.Minute)
		f.expect("strict", "01:00 skipped_catchup 0")
		f.tick(s, 181*time.Minute)
		f.expect("daily", "02:00 skipped_catchup 0")
		f.busy = true
		f.tick(s, 29*time.Minute)
		f.paused = true
		f.tick(s, time.Hour)
		f.expect("s", "01:00 sent 0, 04:00 skipped_catchup 2, 05:00 skipped_busy 0, 06:00 skipped_paused 0")
	})
}

// TestUnrecordedMailKeepsTheScheduleBusy stops a scheduler between a mail and its record, on a seat that finishes nothing.
// Other mail waits in front of it.
func TestUnrecordedMailKeepsTheScheduleBusy(t *testing.T) {
	for name, c := range map[string]struct {
		returning bool
		retimed   string
		after     time.Duration
		want      string
	}{
		"a new scheduler":       {after: time.Minute, want: "00:03 skipped_busy 1, 00:04 skipped_busy 0"},
		"a returning scheduler": {returning: true, after: time.Minute, want: "00:03 skipped_busy 1, 00:04 skipped_busy 0"},
		"the same due time":     {after: time.Second, want: "00:02 sent 0, 00:03 skipped_busy 0"},
		"a retimed schedule":    {returning: true, retimed: `cron: "* * * * *"`, after: time.Minute, want: "00:03 skipped_busy 0, 00:04 skipped_busy 0"},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
				f.apply(`{name: s, every: 1m}`)
				s, dying := f.scheduler(), f.scheduler()
				f.tick(s, time.Minute)
				f.Advance(time.Minute)
				f.send("other")
				dying.Writer = crashing{dying.Writer}
				_ = dying.Tick(t.Context())
				f.busy, f.done = true, 1
				if !c.returning {
					s = f.scheduler()
				}
				if c.retimed != "" {
					f.apply("{name: s, " + c.retimed + "}")
				}
				f.tick(s, c.after)
				f.tick(s, time.Minute)
				f.expect("s", "00:01 sent 0, "+c.want)
				if got := f.mailIDs(); len(got) != 3 {
					t.Errorf("mailed %q", got)
				}
			})
		})
	}
}

func TestAnUnrecordedFirstMailKeepsTheScheduleBusy(t *testing.T) {
	inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1m}`)
		dying := f.scheduler()
		dying.Writer = crashing{dying.Writer}
		f.Advance(time.Minute)
		_ = dying.Tick(t.Context())
		f.busy = true
		f.tick(f.scheduler(), time.Minute)
		f.expect("s", "00:02 skipped_busy 1")
	})
}

func TestOtherMailDoesNotKeepAScheduleBusy(t *testing.T) {
	inFleet(t, "2027-03-01", func(_ *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1m}`)
		f.busy = true
		for _, id := range []string{"schedule:s:by-hand", "schedule:other:2027-03-01T00:00:00Z", "2027-03-01T00:00:00Z"} {
			f.send(id)
		}
		f.tick(f.scheduler(), time.Minute)
		f.expect("s", "00:01 sent 0")
	})
}

// done is a ledger that has all mail.
type done struct{ schedule.Writer }

func (done) Completed(context.Context, string, string) (events.TurnCompleted, bool, error) {
	return events.TurnCompleted{}, true, nil
}

func TestUnrecordedMailThatRanIsNotCalledSkipped(t *testing.T) {
	inFleet(t, "2027-03-01", func(_ *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1h, catchup: 10s}`)
		s := f.scheduler()
		s.Writer = done{s.Writer}
		f.tick(s, 90*time.Minute)
		f.expect("s", "01:00 sent 0")
	})
}

// freezing is a node that is frozen after it has read the inbox. Its timers have yet to fire when it goes on.
type freezing struct {
	*fleet
	meanwhile func()
}

func (f freezing) Paused(string) (bool, error) {
	f.meanwhile()
	return false, nil
}

// late is a broker that takes a write although its writer has stopped waiting.
type late struct{ schedule.Writer }

func (w late) Send(ctx context.Context, m events.Mail) (uint64, error) {
	return w.Writer.Send(context.WithoutCancel(ctx), m)
}

func TestThawedSchedulerSendsNothing(t *testing.T) {
	inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1m}`)
		f.busy = true
		frozen, thaw, ticked := f.scheduler(), make(chan struct{}), make(chan error)
		frozen.Fleet, frozen.Writer = freezing{f, func() { <-thaw }}, late{frozen.Writer}
		f.Advance(time.Minute)
		go func() { ticked <- frozen.Tick(t.Context()) }()
		f.tick(f.scheduler(), time.Minute)
		close(thaw)
		<-ticked
		if got := f.mailIDs(); !slices.Equal(got, []string{"schedule:s:2027-03-01T00:02:00Z"}) {
			t.Errorf("mailed %q", got)
		}
	})
}

// TestSchedulesStartAtTheirRevision applies revisions while the duty is unserved, for a new and a returning holder.
func TestSchedulesStartAtTheirRevision(t *testing.T) {
	for _, returning := range []bool{false, true} {
		inFleet(t, "2027-03-01", func(_ *testing.T, f *fleet) {
			f.apply(`{name: kept, every: 1h}, {name: retimed, every: 1h}, {name: back, every: 1h}`)
			s := f.scheduler()
			if returning {
				f.tick(s, 0)
			}
			f.Advance(61 * time.Minute)
			f.apply(`{name: kept, every: 1h}, {name: retimed, every: 1h}`)
			f.apply(`{name: kept, every: 1h, data: other}, {name: retimed, every: 30m}, {name: back, every: 1h}, {name: new, every: 1h}`)
			f.tick(s, 0)
			f.tick(s, 29*time.Minute)
			for name, want := range map[string]string{"kept": "01:00 sent 0", "retimed": "01:30 sent 0", "back": "", "new": ""} {
				f.expect(name, want)
			}
		})
	}
}

func TestFastClockFiresNothingEarly(t *testing.T) {
	inFleet(t, "2027-03-01", func(_ *testing.T, f *fleet) {
		f.apply(`{name: s, every: 1h}`)
		s := f.scheduler()
		s.Now = func() time.Time { return time.Now().AddDate(1, 0, 0) }
		f.tick(s, 59*time.Minute)
		f.expect("s", "")
		f.tick(s, time.Minute)
		f.expect("s", "01:00 sent 0")
	})
}

func TestPruneKeepsTheNewestHundred(t *testing.T) {
	inFleet(t, "2027-03-01", func(t *testing.T, f *fleet) {
		f.apply(`{name: often, every: 1m}, {name: seldom, every: 10m}`)
		s := f.scheduler()
		for range 130 {
			f.tick(s, time.Minute)
		}
		err := schedule.Prune(t.Context(), f.Conn.Stream(events.StreamFleet), f.Subjects)
		if often, seldom := f.fired("often"), f.fired("seldom"); err != nil || len(often) != 100 || !often[99].Due.Equal(time.Now()) || len(seldom) != 13 {
			t.Errorf("%d and %d records are left (%v), want the newest 100 and 13", len(often), len(seldom), err)
		}
	})
}

// BenchmarkIdleSchedules ticks 10,000 schedules that are not due. %core is what a tick each second costs.
func BenchmarkIdleSchedules(b *testing.B) {
	var roles strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&roles, "{handle: s%d, runner: {echo: {}}, schedules: [{name: s, cron: '%d 9 29 2 *', timezone: Europe/Berlin}]},", i, i%60)
	}
	f := &fleet{tb: b}
	f.applyRoles(roles.String())
	s := &schedule.Scheduler{Fleet: f, Now: func() time.Time { return f.applied[0].Add(-time.Minute) }}
	began := time.Now()
	f.tick(s, 0)
	load := time.Since(began)
	for b.Loop() {
		_ = s.Tick(b.Context())
	}
	b.ReportMetric(100*float64(b.Elapsed())/float64(b.N)/float64(schedule.Interval), "%core")
	b.ReportMetric(float64(load.Milliseconds()), "load-ms")
}
