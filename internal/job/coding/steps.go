package coding

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	// lastStepsFor is by how much a silent host or a slow stream can delay a launch's result, or its stop.
	lastStepsFor = 3 * time.Second
	copyFor      = 30 * time.Second // bounds one round of a running launch

	// A keeper stays far below these limits. Beyond them nothing is copied, and readers mark the missing end.
	maxStepsFile   = 32 << 20
	maxLaunchSteps = 200_000
)

// StepDeps is what the holder needs to record the steps of launches. If it is zero, none are recorded.
type StepDeps struct {
	// Enabled reports whether the company's retention allows records now.
	Enabled func() bool
	// Copied returns how far the newest record of the same launch has got.
	Copied func(context.Context, events.LaunchRecorded) (events.LaunchCopied, error)
	// Append stores a record that goes on from before. After an error, some of its first steps may be stored.
	Append func(ctx context.Context, before events.LaunchCopied, e events.LaunchRecorded) error
}

// errNoSteps says that there is nothing to copy now: the host does not answer or has no file, or the job is being erased.
var errNoSteps = errors.New("the launch has no steps to copy")

// copySteps copies the steps of the running launch of j to TURNS, until ctx ends.
func (l *Launcher) copySteps(ctx context.Context, j job.Record) {
	if !l.hasSteps(j) {
		return
	}

	c := &stepCopier{Deps: l.Deps, tenure: l.tenure, erasures: l.seat, launch: j.Sandbox}
	tick := time.NewTicker(followEvery)
	defer tick.Stop()

	var charged events.Usage
	for warned := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		round, cancel := context.WithTimeout(ctx, copyFor)
		before := c.copied.Number
		err := c.copy(round, l.seat.Get(j.Key), false)
		if c.copied.Number > before {
			l.chargeSoFar(round, Ref(j, j.Sandbox), &charged)
		}
		cancel()

		if mayRetry(err) && !warned && ctx.Err() == nil {
			warned = true
			l.log(j).Warn("turn_record_stalled", "err", err, "do", "look at the broker's disk and its stream TURNS; the job goes on, and its steps are copied later")
		}
	}
}

// chargeSoFar lets a launch's cost keep up with its steps. If it fails, the waiter's next poll charges the same.
func (l *Launcher) chargeSoFar(ctx context.Context, ref sandbox.Ref, charged *events.Usage) {
	status, err := l.Sandboxes.Poll(ctx, ref, 0) // without a TTL, so that it does not admit the model proxy
	if err == nil && l.Counted != nil {
		chargeCount(ctx, l.Counted, ref, status.Usage, charged)
	}
}

// copyLastSteps is called before a command's exit is recorded, and before its sandbox is stopped. It may run beside
// copySteps. If it fails, readers see that the launch has no record that is whole. It reports whether any step is stored.
func (d *Deps) copyLastSteps(ctx context.Context, t commands.Tenure, erasures Erasures, j job.Record, l events.JobLaunch) bool {
	if !d.hasSteps(j) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, lastStepsFor)
	defer cancel()

	c := &stepCopier{Deps: d, tenure: t, erasures: erasures, launch: l}
	for mayRetry(c.copy(ctx, j, true)) && retry.Sleep(ctx, minBackoff) {
		continue
	}

	return c.copied.Number > 0
}

func mayRetry(err error) bool { return err != nil && !errors.Is(err, errNoSteps) }

func (d *Deps) hasSteps(j job.Record) bool {
	return d.Hosts != nil && d.Steps.Append != nil && j.Spec != nil && j.Spec.Model != nil
}

// A stepCopier copies the file of one launch. It is for one goroutine. Several may copy the same launch: each stores steps in
// order from a point that is stored, and gives a line the same number.
type stepCopier struct {
	*Deps
	tenure   commands.Tenure
	erasures Erasures
	launch   events.JobLaunch

	head   events.LaunchRecorded // without steps; zero until the first round
	copied events.LaunchCopied   // advances only once a record is stored
}

// copy stores what is new in the file. j is the job's newest record, and over says that the launch is to write no more.
func (c *stepCopier) copy(ctx context.Context, j job.Record, over bool) error {
	if !c.mayRecord(j) {
		return nil
	}
	if err := c.begin(ctx, j); err != nil {
		return err
	}

	for c.copied.Bytes < maxStepsFile && c.copied.Number < maxLaunchSteps {
		chunk, err := c.Hosts.Read(ctx, Ref(j, c.launch), sandbox.StepsFile, c.copied.Bytes)
		if err != nil || chunk.Lost {
			return errNoSteps
		}

		steps, next := parseSteps(chunk, c.copied)
		next.Whole = over && chunk.Last() && next.Bytes == c.copied.Bytes+int64(len(chunk.Data))
		if len(steps) > 0 || (next.Whole && !c.copied.Whole) {
			err = c.store(ctx, j, steps, next)
		}
		if err != nil || chunk.Last() {
			return err
		}
	}

	return nil
}

// mayRecord is false for a job that an erasure has found, and for one that it has ended, which has no conversation.
func (c *stepCopier) mayRecord(j job.Record) bool {
	resume := events.Mail{Handle: j.Handle, ID: job.FinishedID(j.ID()), Baggage: j.Baggage}
	erased := j.Conversation == "" || c.erasures.Erased(resume)

	return !erased && len(j.Mail) > 0 && c.Steps.Enabled()
}

// begin finds where earlier copies have stopped.
func (c *stepCopier) begin(ctx context.Context, j job.Record) (err error) {
	if c.head.Run != "" {
		return nil
	}

	workKey := turn.WorkKey(j.Mail[0].EventIDs)
	launch := events.DigestAll(c.launch.ID, strconv.Itoa(c.launch.Launch))[:16]
	head := events.LaunchRecorded{
		Handle: j.Handle, Key: j.Key, Work: events.TurnToken(workKey), Launch: launch, Asker: j.Baggage.Requester.Sender,
		TurnAttempt: events.TurnAttempt{
			Run: fmt.Sprint(j.ID(), ".", launch, ".", c.tenure.Epoch), Attempt: c.launch.Launch, Epoch: c.tenure.Epoch, Owner: c.tenure.Owner,
			Began: j.Created, WorkKey: workKey, Conversation: j.Conversation, Sender: j.Sender, Scope: j.Baggage.Scope,
		},
	}
	if j.Baggage.Chain != "" {
		head.Chains = []string{j.Baggage.Chain}
	}

	if c.copied, err = c.Steps.Copied(ctx, head); err == nil {
		c.head = head
	}

	return err
}

func (c *stepCopier) store(ctx context.Context, j job.Record, steps []events.TurnStep, next events.LaunchCopied) error {
	if err := c.nameMail(ctx, j); err != nil {
		return err
	}
	if !c.mayRecord(j) { // an erasure may have begun while the host was read
		return errNoSteps
	}

	e := c.head
	e.Steps, e.Copied = steps, next
	err := c.Steps.Append(ctx, c.copied, e)
	if err == nil {
		c.copied = next
	}

	return err
}

// nameMail puts the job's mail and its senders into the head, so that an erasure finds the steps when the job is gone.
func (c *stepCopier) nameMail(ctx context.Context, j job.Record) error {
	var ids []string
	for _, m := range j.Mail {
		ids = append(ids, m.EventIDs...)
	}
	if slices.Equal(ids, c.head.EventIDs) {
		return nil
	}

	senders, err := c.erasures.SendersOf(ctx, j)
	if err == nil {
		c.head.EventIDs = ids
		c.head.Others = slices.DeleteFunc(senders, func(sender string) bool { return sender == j.Sender })
	}

	return err
}

// parseSteps returns the steps of the whole lines in a chunk, which begins at from, and how far that gets. No line of a keeper
// fills a chunk, so one that does becomes a gap.
func parseSteps(chunk sandbox.Chunk, from events.LaunchCopied) (steps []events.TurnStep, next events.LaunchCopied) {
	next = events.LaunchCopied{Bytes: from.Bytes, Number: from.Number}

	for line := range bytes.Lines(chunk.Data) {
		unfinished := line[len(line)-1] != '\n' && (chunk.Last() || len(steps) > 0)
		if unfinished || next.Number >= maxLaunchSteps {
			break
		}

		s := parseStep(line)
		s.Number = max(s.Number, next.Number+1)
		steps = append(steps, s)
		next.Bytes += int64(len(line))
		next.Number = s.Number
	}

	return steps, next
}

// parseStep keeps only the kinds and fields that a launch has, so that no line can pass for an approved call of the seat.
func parseStep(line []byte) events.TurnStep {
	var s events.TurnStep
	err := json.Unmarshal(line, &s)
	known := s.Kind == events.StepAnswer || s.Kind == events.StepOwnTool || s.Kind == events.StepGap
	if err != nil || !known || s.Number > maxLaunchSteps {
		return events.TurnStep{Kind: events.StepGap, Text: "a step could not be read"}
	}

	if _, err := s.At.MarshalJSON(); err != nil { // a zone such as +24:00 can be parsed, but not written
		s.At = time.Time{}
	}

	return events.TurnStep{
		Number: s.Number, Kind: s.Kind, At: s.At, Took: s.Took, Model: s.Model, Text: s.Text, Tool: s.Tool, CallID: s.CallID, Input: s.Input,
		Output: s.Output, Error: s.Error, Outcome: events.Shorten(s.Outcome, 100), Usage: s.Usage, Calls: s.Calls, Cut: s.Cut, Redacted: s.Redacted,
	}
}
