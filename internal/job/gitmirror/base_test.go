package gitmirror_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestReadTellsWhetherTheDefaultBranchHasACommit(t *testing.T) {
	r := newRig(t)
	r.push = events.JobPush{New: r.push.Start}

	r.sh("on_main put theirs 1")
	if b := r.read(); !b.HasNew || b.Head != "" {
		t.Errorf("after a further commit: %+v", b)
	}

	r.sh("git checkout -q --orphan other; put other 1; git push -qf origin HEAD:main")
	if b := r.read(); b.HasNew {
		t.Errorf("after a forced push: %+v", b)
	}
}
