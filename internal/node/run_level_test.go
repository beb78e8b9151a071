package node_test

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

func foundAtLevelFive(t *testing.T, store broker.Store) {
	t.Helper()
	_, first, err := roster.Pack("company.yaml", []byte(publishingDoc))
	if err == nil {
		err = broker.CreateStreams(t.Context(), store, level.Five)
	}
	if err == nil {
		first.Level = level.Five
		_, err = commands.New(broker.NewLog(store), store.Subjects(), "op:00000000").Apply(t.Context(), first)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestRunsStoreNothingNewBelowLevelSix(t *testing.T) {
	t.Parallel()
	secrets := t.TempDir()
	if err := os.WriteFile(filepath.Join(secrets, "forge"), []byte(forgetest.Token), 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		var raised sync.Once
		d := &publishingDesk{hub: forgetest.NewGitHub(t), steps: map[string]int{}}
		d.placingDesk = newPlacingDesk(t, publishingDoc, func(g *node.Given) {
			raised.Do(func() { foundAtLevelFive(t, g.Store) })
			g.Secrets.Dir = secrets
			g.ForgeTransport = anyForge{d.hub}
			g.Git = mirrortest.Git{Remote: &d.remote, Around: d.git}
		})
		d.issue = d.label()
		d.expectRunning("b:" + firstIssue)

		for _, end := range []sandbox.Status{{Stdout: "fix", Question: "Which cart?"}, {ExitCode: 1}} {
			d.exit(firstIssue, end)
			d.expectIssue("state issueTitle asked", `"DONE","issueTitle":null,"asked":null`)

			j := d.job(firstIssue)
			run := d.completion(job.FinishedID(j.ID())).Detail.Run
			if j.Asked || j.Ran != 0 || run != (events.TurnRun{}) {
				t.Errorf("the job has asked: %v and ran: %v, and its completion has %+v", j.Asked, j.Ran, run)
			}
			d.comment()
		}
	})
}
