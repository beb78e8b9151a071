package cli

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

// backupWithMailbox returns the name of a backup in which a seat has a position in an e-mail account.
func backupWithMailbox(t *testing.T) string {
	var file bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		const ttl = 15 * time.Second
		f, ctx := seattest.New(t, ttl), t.Context()
		shell := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("a"))
		shell.Observe(events.CompanyApplied{Level: level.Three})
		held, err := shell.Claim(ctx, events.SeatLease("support"), commands.Claim{TTL: ttl, Protocol: 4}, func(uint64) (time.Duration, bool) { return time.Hour, true })
		if err := errors.Join(
			err, shell.RecordEmailRead(ctx, held, events.EmailRead{Account: "a", Server: "s"}),
			backup.Source{Store: f.Conn, Self: shell.Self()}.Create(ctx, &file, "ann"),
		); err != nil {
			t.Fatal(err)
		}
	})
	return fileOf(t, "backup", file.String())
}

func TestARestoreKnowsUntilWhenTheOldFleetWorked(t *testing.T) {
	t.Parallel()
	file, began := backupWithMailbox(t), program().now()
	answered := began.Add(time.Minute)
	for flag, want := range map[string]struct {
		at   time.Time // zero if the flag is refused
		said string
	}{
		"":                     {answered, "and the restore will be parked"},
		"2h ago":               {began.Add(-2 * time.Hour), "01:04:05Z will be parked"},
		"2030-01-02T03:00:00Z": {began.Truncate(time.Hour), "03:00:00Z will be parked"},
		"2030-01-02T04:00:00Z": {said: "is in the future"},
		"soon":                 {said: "--stopped-at: "},
	} {
		var said strings.Builder
		c, cmd, r := program(), new(cobra.Command), &restoreFlags{act: act{reason: "r", yes: true}, file: file, stoppedAt: flag}
		cmd.SetContext(t.Context())
		cmd.SetErr(&said)
		var got time.Time
		plan, err := c.planRestore(cmd, r, seattest.Prefix)
		if err == nil {
			c.now = func() time.Time { return answered }
			err = c.confirmStopped(cmd, r, plan)
			got = plan.StoppedAt
		}
		if err != nil {
			said.WriteString(err.Error())
		}
		if !got.Equal(want.at) || !strings.Contains(said.String(), want.said) {
			t.Errorf("--stopped-at %q means %v, want %v; it says: %s", flag, got, want.at, &said)
		}
	}
}

func TestOnlyLongWorkShowsProgressInALog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		report, done := progress(&log, "restore", "waiting")
		report(1e6)
		<-time.After(logEvery)
		report(2e6)
		report(3e6)
		done()
		if got := log.String(); got != "restore: 2.0 MB\n" {
			t.Errorf("got %q", got)
		}
	})
}

func TestRestoreSaysWhatTheArchiveDoesNotKnow(t *testing.T) {
	taken := time.Date(2026, 3, 4, 9, 0, 0, 0, time.UTC)
	for through, want := range map[time.Duration][]string{
		time.Hour:  {"between the backup and 2026-03-04T10:00:00Z; later calls are unknown", "erased after the archive's end"},
		-time.Hour: {"all calls since the backup are unknown", "erased after the backup", "no record of this backup"},
	} {
		f := &backup.File{Header: audit.ExportHeader{Backup: &audit.BackupHeader{TakenAt: taken}}, Sequel: &backup.Sequel{Through: taken.Add(through)}}
		var said strings.Builder
		warnOfSequel(&said, f)
		warnOfErasures(&said, f)
		for _, part := range want {
			if !strings.Contains(said.String(), part) {
				t.Errorf("got %q, want %q", &said, part)
			}
		}
	}
}

func TestRestoreCountsEarlierCallsSeparately(t *testing.T) {
	taken := time.Date(2026, 3, 4, 9, 0, 0, 0, time.UTC)
	calls := []*backup.Call{{At: taken.Add(-time.Minute)}, {At: taken}, {At: taken.Add(time.Minute)}}
	f := &backup.File{
		Header: audit.ExportHeader{Backup: &audit.BackupHeader{TakenAt: taken}},
		Sequel: &backup.Sequel{Through: taken.Add(time.Hour), Calls: calls},
	}

	var said strings.Builder
	warnOfSequel(&said, f)
	for _, want := range []string{"has 2 calls between the backup and", "also has 1 call from before the backup"} {
		if !strings.Contains(said.String(), want) {
			t.Errorf("got %q, want %q", &said, want)
		}
	}
}
