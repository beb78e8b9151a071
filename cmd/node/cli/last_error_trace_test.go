package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

func TestATracebackIsReadable(t *testing.T) {
	why := "agent.py exited with 1; its last words: Traceback: |   File \"agent.py\", line 3 | KeyError: 1"
	e := client.LastError{State: "SETTLED", Why: &why}

	rows := errorRows(e, false, time.Time{})
	if len(rows) != 5 || rows[2][1] != `  File "agent.py", line 3` {
		t.Errorf("a card has %q", rows)
	}
	if cell := errorCell(e, time.Time{}); !strings.HasSuffix(cell, "Traceback: | … | KeyError: 1") {
		t.Errorf("a list has %q", cell)
	}
}
