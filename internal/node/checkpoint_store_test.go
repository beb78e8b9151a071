package node_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

const (
	earlyWork = "the early work"
	laterWork = "the later work"
)

func TestStoredCheckpointReachesEachRetry(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		large := strings.Repeat(laterWork+"\n", 80_000)
		d.save(1, earlyWork)
		at := d.save(2, large)
		d.expectStored(earlyWork, false)

		before := d.job(firstIssue).Change
		d.Advance(time.Minute)
		if j := d.job(firstIssue); j.Change != before || !j.Checkpoint.Saved.Equal(at) {
			t.Errorf("the record was written again, or says %+v", j.Checkpoint)
		}

		d.base.Store("main+theirs")
		d.expectRetry(d.retryAfter(d.dropSandbox), "main", large, "")
		d.expectRetry(d.retryAfter(d.dropSandbox), "main", large, "")

		state := stateOfCheckpoint(1, earlyWork)
		state.Restored = true
		d.keeperWrites(state, earlyWork)
		d.Advance(3 * time.Second)
		if c := d.job(firstIssue).Checkpoint; !c.Continued.Equal(at) || !c.Saved.Equal(state.At) {
			t.Errorf("the job says %+v", c)
		}

		d.fix()
		d.expectForge("main+fix", 1)
		d.expectStored(earlyWork, false)
		d.expectStored(laterWork, false)
		if c := d.job(firstIssue).Checkpoint; !c.Continued.Equal(at) || !c.Saved.IsZero() {
			t.Errorf("after its end the job says %+v", c)
		}
		d.expectReply(firstIssue, "went on from the work that was saved at "+at.UTC().Format(time.TimeOnly))
	})
}

func TestStoredCheckpointStaysIfANewerOneIsUnfit(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		at := d.save(1, earlyWork)
		expect := func(skipped string) {
			t.Helper()
			d.Advance(6 * time.Second)
			c := d.job(firstIssue).Checkpoint
			if !c.Saved.Equal(at) || !strings.Contains(c.Skipped, skipped) || (skipped == "") != (c.Skipped == "") {
				t.Errorf("the job says %+v, want %q", c, skipped)
			}
		}

		d.keeperWrites(stateOfCheckpoint(2, laterWork), "half of it")
		expect("")
		d.save(3, strings.Repeat("x", 5<<20))
		expect("store for files is full")
		d.save(4, strings.Repeat("x", sandbox.MaxCheckpoint+1))
		expect("more than 8 MiB")
		d.keeperWrites(sandbox.CheckpointState{Number: 1, Skipped: "it has a secret"}, earlyWork)
		expect("it has a secret")

		d.expectRetry(d.retryAfter(d.dropSandbox), "main", earlyWork, "")
		expect("")
	})
}

func TestStoredCheckpointIsDroppedIfItCannotBePushed(t *testing.T) {
	for afresh, c := range map[string]struct {
		start string
		lose  func(*keepingDesk)
	}{
		job.AfreshMoved: {"main+hers", func(d *keepingDesk) {
			d.remote.Commit(firstBranch, "hers")
			d.fix()
		}},
		job.AfreshStartLost: {"rewritten", func(d *keepingDesk) {
			d.base.Store("rewritten")
			d.dropSandbox()
		}},
		job.AfreshRefused: {"main+workflow", func(d *keepingDesk) {
			d.base.Store("main+workflow")
			d.failAt(mirrortest.Push, fmt.Errorf("%w: %w", gitmirror.ErrRejected, gitmirror.ErrBehind))
			d.fix()
		}},
		job.AfreshGone: {"main", func(d *keepingDesk) {
			_ = d.Conn.Stream(events.StreamBlobs).Purge(d.t.Context(), d.Subjects.Prefix()+".blobs.sessions.>", 1<<40)
			d.dropSandbox()
		}},
	} {
		t.Run(afresh, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				d.save(1, earlyWork)
				d.expectRetry(d.retryAfter(func() { c.lose(d) }), c.start, "", afresh)
				d.expectStored(earlyWork, false)
			})
		})
	}
}

func TestStoredCheckpointOutlastsALostBundle(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.failAt(mirrortest.Read, errForgeDown)
		d.fix()
		d.Until(func() bool { return d.job(firstIssue).Push.Due })
		d.save(2, laterWork)
		d.Advance(20 * time.Second)

		d.base.Store("main+theirs")
		d.expectRetry(d.retryAfter(func() {
			d.dropSandbox()
			d.on(mirrortest.Read, nil)
		}), "main", laterWork, "")
	})
}

func TestStoredCheckpointIsAwaitedForAWhile(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.expectRetry(d.retryAfter(func() {
			d.unreadable.Store(true)
			d.dropSandbox()
			d.Advance(5 * time.Minute)
			d.expectWhy(firstIssue, "its checkpoint cannot be read")
			d.unreadable.Store(false)
		}), "main", earlyWork, "")

		l := d.retryAfter(func() {
			d.unreadable.Store(true)
			d.dropSandbox()
			d.Advance(9 * time.Minute)
			d.expectWhy(firstIssue, "its checkpoint cannot be read")
			d.Advance(3 * time.Minute)
		})
		if says := d.job(firstIssue).Checkpoint.Afresh; len(l.Checkpoint) > 0 || !strings.Contains(says, "cannot be read") {
			t.Errorf("the retry got %q, and the job says %q", l.Checkpoint, says)
		}

		// It was not handed over, so nothing has kept the lost launch from replacing it.
		d.unreadable.Store(false)
		d.expectRetry(d.retryAfter(d.dropSandbox), "main", "", job.AfreshNone)
	})
}

// The handover could replace such a blob, since it can read its version.
func TestStoredCheckpointIsAwaitedIfOnlyItsChunksFail(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		large := strings.Repeat(earlyWork, 40_000)
		d.save(1, large)
		d.expectRetry(d.retryAfter(func() {
			d.unchunked.Store(true)
			d.dropSandbox()
			d.Advance(2 * time.Minute)
			d.unchunked.Store(false)
		}), "main", large, "")
	})
}

func TestStoredCheckpointKeepsUpWithASlowStore(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.slow.Store(true)
		for number := 1; number <= 20; number++ {
			d.save(number, fmt.Sprint("work ", number))
			d.Advance(2 * time.Second)
		}

		if c := d.job(firstIssue).Checkpoint; time.Since(c.Saved) > 30*time.Second {
			t.Errorf("at %v the job says %+v", time.Now(), c)
		}
	})
}

func TestStoredCheckpointKeepsUpWhileTheSeatIsStopped(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.mutate(`pauseSeat(handle: "dev", reason: "a test", stopTurn: true)`)
		d.Advance(time.Second)
		d.save(1, laterWork)

		d.expectRetry(d.retryAfter(func() {
			d.dropSandbox()
			d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
		}), "main", laterWork, "")
	})
}

func TestStoredCheckpointIgnoresAFormerHolder(t *testing.T) {
	for work, afresh := range map[string]string{earlyWork: "", "": job.AfreshNone} {
		t.Run(work, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				if work != "" {
					d.save(1, work)
				}
				thaw := d.freezeSaving(2, laterWork)
				d.keeperWrites(sandbox.CheckpointState{}, "") // or the successor would copy it while the launch still counts
				d.replaceHolder()
				d.expectRetry(d.retryAfter(d.dropSandbox), "main", work, afresh)

				thaw()
				d.expectStored(laterWork, false)
				d.expectRetry(d.retryAfter(d.dropSandbox), "main", work, afresh)
			})
		})
	}
}

func (d *keepingDesk) erase(who string) {
	d.graphql(`mutation {erase(`+who+`, reason: "a test") {__typename}}`, "Erasure")
}

const (
	bySender       = `sender: "repository:ada"`
	byConversation = `conversation: "` + firstIssue + `"`
)

func TestStoredCheckpointGoesWithItsJob(t *testing.T) {
	for name, end := range map[string]func(*keepingDesk){
		"failed, and then retired": func(d *keepingDesk) {
			d.fail()
			d.retire()
		},
		"cancelled": func(d *keepingDesk) { d.cancel() },
		"retired":   func(d *keepingDesk) { d.retire() },
		"after a crash": func(d *keepingDesk) {
			d.undeleted.Store(true)
			d.cancel()
			d.Advance(5 * time.Second)
			d.nodes["a"].twin.Conn.Faults.CutOff(true)
			d.undeleted.Store(false)
			d.expectStored(earlyWork, true)
			d.replaceHolder()
		},
	} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				d.save(1, earlyWork)
				d.expectStored(earlyWork, true)
				end(d)
				d.Advance(time.Minute)
				d.expectStored(earlyWork, false)
			})
		})
	}
}

func TestStoredCheckpointIsErased(t *testing.T) {
	for _, who := range []string{bySender, byConversation} {
		for _, held := range []bool{true, false} {
			t.Run(fmt.Sprint(who, " held ", held), func(t *testing.T) {
				atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
					d.save(1, strings.Repeat(earlyWork, 40_000))
					if _, summary := d.shop().exportSender("repository:ada"); summary.Unwritten[streams.Sessions] != 1 {
						t.Errorf("her export says %+v", summary)
					}
					if !held {
						d.revise("placement: {node: a}\n    concurrency", "placement: {node: nowhere}\n    concurrency")
						d.Until(func() bool { return d.node.held() == 1 })
					}

					d.expectStored(earlyWork, true)
					d.erase(who)
					d.Until(d.shop().erased)
					d.expectStored(earlyWork, false)
					d.expectStored(".blobs.sessions.", false)
				})
			})
		}
	}
}

func TestStoredCheckpointOfAFrozenHolderIsWithdrawn(t *testing.T) {
	t.Run("cancelled", func(t *testing.T) {
		atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
			thaw := d.freezeSaving(1, laterWork)
			d.cancel()
			d.Advance(5 * time.Second)
			thaw()
			d.expectStored(laterWork, false)
		})
	})

	t.Run("erased under a successor", func(t *testing.T) {
		atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
			thaw := d.freezeSaving(1, laterWork)
			d.replaceHolder()
			d.erase(bySender)
			d.Until(d.shop().erased)
			d.Advance(2 * time.Minute) // past the first search for late writes
			thaw()
			d.expectStored(laterWork, false)
		})
	})

	t.Run("the erasure waits", func(t *testing.T) {
		atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
			thaw := d.freezeSaving(1, laterWork)
			d.erase(bySender)
			d.Advance(20 * time.Second)
			if d.shop().erased() {
				t.Error("the erasure is complete while the holder still writes")
			}

			thaw()
			d.Until(d.shop().erased)
			d.expectStored(laterWork, false)
		})
	})
}

func TestStoredCheckpointOfAnOpenJobDoesNotExpire(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.Advance(80 * time.Minute)
		d.expectRetry(d.retryAfter(d.dropSandbox), "main", earlyWork, "")
	})
}

func TestStoredCheckpointIsInABackup(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		var file bytes.Buffer
		d.shop().check(d.node.Backup(t.Context(), &file, "ada"))
		for _, node := range d.nodes {
			node.stop()
		}

		verified, err := backup.Verify(bytes.NewReader(file.Bytes()))
		d.shop().check(err)
		plan, err := verified.Plan(seattest.Prefix, "the disks are lost", 0, time.Now())
		d.shop().check(err)
		plan.StoppedAt = plan.TakenAt // so that its job goes on
		d.Fleet = seattest.New(t, d.TTL)
		d.shop().check(plan.Load(t.Context(), bytes.NewReader(file.Bytes()), d.Conn, ""))

		d.expectRetry(d.retryAfter(func() {
			clear(d.machines)
			d.node = d.join("a", "0")
			d.join("b", "1")
		}), "main", earlyWork, "")
		d.fix()
		d.expectForge("main+fix", 1)
	})
}
