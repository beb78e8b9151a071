// Package journal lets a program go on where it stopped. Each attempt runs the program from its start, and answers its
// requests and calls from the steps that earlier attempts have recorded.
//
// A step is found by what was asked and by how often that was asked before, never by its position. So the program never gets
// the answer to a question that it has not asked.
//
// The journal only saves requests. It may lack any step, so the rows of calls alone prevent a second effect; see tool.Earlier.
package journal

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Recorded has the steps that a new attempt can use, by their digest.
type Recorded map[string]events.TurnStep

// Fold returns what an attempt on a node can use of the earlier attempts at its work, which are oldest first.
func Fold(earlier []steps.Attempt, node string) Recorded {
	all := Recorded{}
	for _, a := range earlier {
		for _, s := range a.Steps {
			switch {
			case s.Digest == "":
			case s.Kind == events.StepEnded:
				for suspect := range strings.FieldsSeq(s.Digest) {
					delete(all, suspect)
				}
			case !a.Usable(s, node):
				delete(all, s.Digest)
			default:
				all[s.Digest] = s
			}
		}
	}

	return all
}

// A Journal serves one attempt. It is safe for concurrent use. A nil Journal has no steps, and keeps none.
type Journal struct {
	recorder *steps.Recorder

	mu        sync.Mutex     // guards what follows, and keeps the steps in the order of their digests
	unused    Recorded       // of earlier attempts
	answered  map[string]int // how often each question has been, from the record or anew
	suspects  string         // see Suspects
	answer    string         // the digest of the model's newest answer, unless that is trusted
	stored    func(context.Context)
	continued bool // an earlier attempt has left steps
	diverged  bool
	unread    bool // see StopReading

	// For a wait; see Kept.
	inherited Kept
	used      []events.TurnStep // nil once size is over MaxKept
	size      int
	waiting   events.TurnStep
}

// New returns the journal of an attempt, which takes over recorded, and adds new steps to the recorder.
func New(recorded Recorded, recorder *steps.Recorder) *Journal {
	return &Journal{recorder: recorder, unused: recorded, answered: map[string]int{}, continued: len(recorded) > 0, stored: func(context.Context) {}}
}

// next returns the digest of a question's next answer. The caller holds mu.
func (j *Journal) next(question string) string {
	return events.DigestAll(question, strconv.Itoa(j.answered[question]+1))
}

// use notes that the program gets a step as the answer to a question. The caller holds mu.
func (j *Journal) use(question string, s events.TurnStep) {
	j.answered[question]++
	delete(j.unused, s.Digest)
	if j.unread {
		return
	}

	j.suspects = s.Digest
	if s.Kind == events.StepAnswer {
		j.answer = s.Digest
	} else if s.Error != "" && j.answer != "" { // the model may have chosen bad arguments
		j.suspects += " " + j.answer
	}
}

// Replay returns the recorded answer to a question. If there is none, the caller finds one, and passes it to Record.
func (j *Journal) Replay(question string) (_ events.TurnStep, found bool) {
	if j == nil {
		return events.TurnStep{}, false
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.unread = false
	s, found := j.unused[j.next(question)]
	if found {
		j.use(question, s)
		j.keep(s)
	} else {
		j.suspects = j.answer // the program may fail on what its model has told it to find
	}

	return s, found
}

// Unused reports whether the journal has a recorded step with that digest that it has not replayed.
func (j *Journal) Unused(digest string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()

	return j.isUnused(digest)
}

// Record adds a step to the record as the next answer to a question.
func (j *Journal) Record(question string, s events.TurnStep) {
	if j == nil {
		return
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	s.Digest = j.next(question)
	j.use(question, s)
	if j.recorder.Resumable(s) {
		j.keep(s)
	}

	j.recorder.Add(s)
	if s.Kind == events.StepAnswer { // it was paid for, so it does not wait for other steps
		j.stored = j.recorder.BeginSync()
	}
}

// AwaitAnswers waits briefly until the model's answers so far are stored. So a crash costs only the requests under way.
// The other steps are stored meanwhile.
func (j *Journal) AwaitAnswers(ctx context.Context) {
	if j == nil {
		return
	}

	j.mu.Lock()
	stored := j.stored
	j.mu.Unlock()
	stored(ctx)
	j.recorder.BeginSync()
}

// Sync waits briefly until all steps so far are stored. Without them, the next attempt might not arrive at the same call.
func (j *Journal) Sync(ctx context.Context) {
	if j != nil {
		j.recorder.Sync(ctx)
	}
}

// Trust says that no step so far is a suspect: the newest stands for an effect, or the program has gone on to its next request.
func (j *Journal) Trust() {
	if j == nil {
		return
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.suspects, j.answer = "", ""
}

// StopReading says that the program has ended. An answer that is recorded later is no suspect, so the next attempt gets it. That
// lasts until the next Replay, since a new program may take over the attempt.
func (j *Journal) StopReading() {
	if j == nil {
		return
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.unread = true
}

// Suspects returns the digests of the steps on which a program that fails now may have failed, with spaces between them. The next
// attempt must not get those steps, or it would fail in the same way.
func (j *Journal) Suspects() string {
	if j == nil {
		return ""
	}

	j.mu.Lock()
	defer j.mu.Unlock()

	return j.suspects
}

// Diverge records, once, that the attempt has left the record. A first attempt has none to leave.
func (j *Journal) Diverge(why string) {
	if j == nil {
		return
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	if j.continued && !j.diverged {
		j.diverged = true
		j.recorder.Add(events.TurnStep{Kind: events.StepDiverged, Text: why + "; if a prompt or an argument has a time or a random value, get that with turn.step"})
	}
}

// Finish is called when the program has ended by itself. It has diverged if it has left answers of its model unused.
func (j *Journal) Finish() {
	if j == nil {
		return
	}

	j.mu.Lock()
	unused := 0
	for _, s := range j.unused {
		if s.Kind == events.StepAnswer {
			unused++
		}
	}
	j.mu.Unlock()

	if unused > 0 {
		j.Diverge(fmt.Sprintf("the program did not ask again for %d of the model's recorded answers", unused))
	}
}
