package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

func TestRestoreSaysWhatRunsAgain(t *testing.T) {
	calls := []*backup.Call{{}}
	for want, sequel := range map[string]*backup.Sequel{
		"without an archive, the restore cannot know": nil,
		"count as earlier attempts":                   {Calls: calls},
		"the work of 1 call is not known":             {Calls: calls, Untied: 1},
	} {
		f := &backup.File{
			Header: audit.ExportHeader{Backup: &audit.BackupHeader{Level: level.Max}},
			Open:   []backup.OpenWork{{Mail: "a"}, {Mail: "b"}, {Job: "job-c"}},
			Sequel: sequel,
		}

		var said strings.Builder
		warnOfRepeats(&said, f)
		if !strings.Contains(said.String(), want) || !strings.Contains(said.String(), "2 mails and 1 job open") {
			t.Errorf("got %q, want %q", &said, want)
		}
	}
}
