package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

func TestRestoreSaysWhatIsParked(t *testing.T) {
	calls := []*backup.Call{{}}
	for want, sequel := range map[string]*backup.Sequel{
		"name it with --archive":          nil,
		"count as earlier attempts":       {Calls: calls},
		"the work of 1 call is not known": {Calls: calls, Untied: 1},
	} {
		f := &backup.File{
			Header: audit.ExportHeader{Backup: &audit.BackupHeader{Level: level.Max}},
			Sequel: sequel,
		}

		var said strings.Builder
		noteOpenWork(&said, f, []backup.OpenWork{{Mail: "a", Parked: true}, {Mail: "b", Parked: true}, {Job: "job-c", Parked: true}, {Job: "job-d"}})
		if !strings.Contains(said.String(), want) || !strings.Contains(said.String(), "2 mails will be parked and 1 job stuck") {
			t.Errorf("got %q, want %q", &said, want)
		}
	}
}
