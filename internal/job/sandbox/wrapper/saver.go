package wrapper

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

const (
	// A try fails if the command's git changes the checkout meanwhile. Each failure in a row adds tryPause to the next pause.
	tryPause = time.Second
	// quietFailures is how many tries in a row may fail before the job says so.
	quietFailures = 6
)

// Saving is the content of the SavingFile.
type Saving struct {
	Digest   string // of the CheckpointFile, in hex; "" while the launch has made none
	Skipped  string // why newer work is not saved
	Restored bool   // from the ResumeFile
	Afresh   string // why not
}

// A saver makes the checkpoints of a launch. It is used by one goroutine at a time.
type saver struct {
	Saving
	plan     Plan
	broken   *setupError // nil unless the setup has failed
	saved    work        // in the newest checkpoint, or what the launch began with: that must not replace an earlier launch's checkpoint
	refused  work        // the newest that encode has skipped, so that it is not packed again
	refusal  skip
	failures int    // in a row
	glanced  string // at the saved work; "" if a glance would not show every change
}

// start saves at each interval. The function that it returns waits for the try under way, and saves once more.
func (s *saver) start() (finish func()) {
	stop := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		for pause := s.plan.Every; ; {
			select {
			case <-stop:
				return
			case <-time.After(pause):
			}

			began := time.Now()
			s.save()
			pause = max(s.plan.Every-time.Since(began), s.plan.Every/2) // slow tries leave the machine to the command in between
			if s.failures > 0 {
				pause = min(pause, time.Duration(s.failures)*tryPause)
			}
		}
	}()

	return func() {
		close(stop)
		<-done
		s.save()
	}
}

// save makes one try, and tells the keeper. Unless it succeeds, the older checkpoint stays.
func (s *saver) save() {
	err := s.plan.withCollector(s.tryIfChanged)
	why, skipped := errors.AsType[skip](err)
	if err == nil || skipped {
		s.failures = 0
		s.Skipped = string(why)
	} else {
		s.failures++
	}

	if s.failures > quietFailures {
		s.Skipped = "Tenure keeps failing to save the work: " + code(err.Error())
	}
	s.tell()
}

// unfinishedRebase is the branch with the commits of a rebase that was taken back.
const unfinishedRebase = "unfinished-rebase"

// saveUnfinished saves the work of a command that has exited in a conflict or a rebase. That is taken back, and what it has changed
// goes into the stash. Markers that were committed stay, and the check before a push finds them again.
func (s *saver) saveUnfinished() {
	if s.Skipped != errUnfinished.Error() {
		return
	}

	err := s.plan.withCollector(func(c *collector) {
		c.run("add", "--update") // git stashes no conflict
		c.run("stash", "push", "--message=unfinished when the command exited")
		c.run("reset", "--hard") // which ends a merge that has left nothing to stash
		if c.rebasing() {
			c.run("branch", "--force", unfinishedRebase)
			c.run("rebase", "--abort")
		}
	})
	if err == nil { // otherwise a conflict may look resolved
		s.plan.shelved = true
		s.save()
	}
}

func (s *saver) tryIfChanged(c *collector) {
	now := c.glance()
	if c.err() != nil || now == s.glanced {
		return
	}

	s.glanced = ""
	s.try(c)
	if c.err() == nil && !c.overlooks {
		s.glanced = now
	}
}

func (s *saver) try(c *collector) {
	m := c.describe()
	if c.err() != nil || m.equal(s.saved) {
		return
	}
	if m.equal(s.refused) {
		c.check(s.refusal)
		return
	}

	data := c.encode(m)
	if why, skipped := errors.AsType[skip](c.err()); skipped {
		s.refused = m.work
		s.refusal = why
	}
	if c.err() != nil {
		return
	}

	c.check(s.plan.create(CheckpointFile, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}))
	if c.err() == nil {
		s.saved = m.work
		s.Digest = fmt.Sprintf("%x", sha256.Sum256(data))
	}
}

// tell writes the SavingFile. If that fails, the next try writes it again.
func (s *saver) tell() {
	_ = s.plan.create(SavingFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(s.Saving) })
}
