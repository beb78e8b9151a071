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
	"github.com/seat-tenure/tenure/internal/backup"
	"github.com/seat-tenure/tenure/internal/fleet/level"
	"github.com/seat-tenure/tenure/seat/seattest"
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
