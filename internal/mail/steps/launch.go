package steps

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// A page of a job's steps ends after this many bytes of values, or this many messages.
const (
	maxLaunchBytes = 2 << 20
	maxLaunchScan  = 1000
)

// AppendLaunch stores steps of a launch, without secrets, and returns once they are stored. before is what was copied
// until then. shell must write as the record's owner.
//
// It stores one message at a time, and only the last says e.Copied. So no step is ever stored before an earlier one.
func (w *Writer) AppendLaunch(ctx context.Context, shell Shell, before events.LaunchCopied, e events.LaunchRecorded) error {
	var hide func(string) string
	if w.Hider != nil {
		hide = w.Hider()
	}

	ws, err := encode(events.TurnRecorded{Part: events.PartEnded, Steps: e.Steps}, hide, func(packed events.Event) (events.Write, error) {
		some, _ := packed.(events.TurnRecorded)
		one := e
		one.Steps = some.Steps
		if some.Part != events.PartEnded {
			one.Copied = events.LaunchCopied{Bytes: before.Bytes, Number: before.Number}
		}
		return shell.TurnWrite(one)
	})
	if err != nil {
		return err
	}

	for _, write := range ws {
		if err := shell.AppendTurns(ctx, []events.Write{write}); err != nil {
			return err
		}
		if w.Wrote != nil {
			w.Wrote(len(write.Data))
		}
	}

	return nil
}

// Copied returns how far the newest record of the same launch as e has got. It is zero if there is none.
func (r Reader) Copied(ctx context.Context, e events.LaunchRecorded) (events.LaunchCopied, error) {
	m, err := r.Stream.Last(ctx, r.Subjects.Launches(e.Handle, e.Key, e.Work, e.Launch))
	if err != nil {
		return events.LaunchCopied{}, ignoreNotFound(err)
	}
	newest, _ := r.decodeLaunch(m)

	return newest.Copied, nil
}

// SeatOfJob returns the seat of the job with a key, or "" if none of its steps is kept.
func (r Reader) SeatOfJob(ctx context.Context, key string) (string, error) {
	m, err := r.Stream.Last(ctx, r.Subjects.Launches("", key, "", ""))
	if err != nil || r.expired(m) {
		return "", ignoreNotFound(err)
	}
	newest, _ := r.decodeLaunch(m)

	return newest.Handle, nil
}

func (r Reader) decodeLaunch(m events.Message) (events.LaunchRecorded, bool) {
	recorded, err := events.Decode(r.Subjects, m)
	if err != nil {
		return events.LaunchRecorded{}, false
	}
	e, is := recorded.Event.(events.LaunchRecorded)

	return e, is
}

// A JobCursor says which of a job's steps have been read. Its size grows with the job's launches, but not with their steps.
type JobCursor struct {
	From     uint64       `json:"p"` // the position in TURNS at which to go on; some steps there may have been read
	Launches []LaunchRead `json:"l"`
}

// LaunchRead says how much of one launch has been read.
type LaunchRead struct {
	Token   string `json:"t"` // events.LaunchRecorded.Launch; "" if it has no record
	Launch  int    `json:"l"`
	Number  int    `json:"n"` // of the last step
	Settled bool   `json:"s"` // its steps are known to be whole, or the reader has been told that they may not be
}

// A JobStep is a step of one of a job's launches.
type JobStep struct {
	Launch int
	events.TurnStep
}

// A JobPage has steps of a job in the order in which they were stored, without doubles. Missing ones are replaced by a gap.
type JobPage struct {
	Steps []JobStep
	Next  JobCursor
	More  bool

	limit, bytes int
}

// JobSteps returns at most limit steps after a cursor.
func (r Reader) JobSteps(ctx context.Context, handle, key string, after JobCursor, limit int) (JobPage, error) {
	p := JobPage{Next: JobCursor{max(after.From, 1), slices.Clone(after.Launches)}, limit: limit}
	scanned := 0

	for m, err := range follow.Walk(ctx, r.Stream.Next, r.Subjects.Launches(handle, key, "", ""), p.Next.From, follow.End) {
		if err != nil {
			return JobPage{}, err
		}

		scanned++
		p.More = scanned > maxLaunchScan
		if e, ok := r.decodeLaunch(m); ok && !r.expired(m) && !p.More {
			p.addRecord(m, e)
		}
		if p.More {
			break
		}
		p.Next.From = m.Seq + 1
	}

	return p, nil
}

func (p *JobPage) addRecord(m events.Message, e events.LaunchRecorded) {
	i := slices.IndexFunc(p.Next.Launches, func(l LaunchRead) bool { return l.Token == e.Launch })
	if i < 0 {
		p.settle(e.Attempt-1, m.At) // so that a lost launch's gap stands before its retry
		if p.More {
			return
		}

		i = len(p.Next.Launches)
		p.Next.Launches = append(p.Next.Launches, LaunchRead{Token: e.Launch, Launch: e.Attempt})
	}
	read := &p.Next.Launches[i]

	// missing adds a gap for the steps up to a number that have not been read.
	missing := func(upTo int) {
		text := fmt.Sprintf("steps %d to %d have expired or were lost", read.Number+1, upTo)
		if upTo > read.Number && p.add(read, events.TurnStep{Number: read.Number + 1, Kind: events.StepGap, At: m.At, Text: text}) {
			read.Number = upTo
		}
	}

	for _, s := range e.Steps {
		missing(s.Number - 1)
		if s.At.IsZero() {
			s.At = m.At
		}
		if s.Number > read.Number {
			p.add(read, s)
		}
	}

	missing(e.Copied.Number)
	if !p.More && e.Copied.Whole && e.Copied.Number == read.Number {
		read.Settled = true
	}
}

// add reports false, and sets More, if the page is full.
func (p *JobPage) add(read *LaunchRead, s events.TurnStep) bool {
	p.More = len(p.Steps) >= p.limit || p.bytes >= maxLaunchBytes
	if p.More {
		return false
	}

	p.Steps = append(p.Steps, JobStep{read.Launch, s})
	p.bytes += size(s)
	read.Number = s.Number
	read.Settled = false

	return true
}

// Close adds a gap for each launch that may have had more steps than were read. Call it on a page without More, once no
// further steps are expected. launches is how many the job is known to have had.
func (p *JobPage) Close(launches int, at time.Time) {
	for _, read := range p.Next.Launches {
		launches = max(launches, read.Launch)
	}

	p.settle(launches, at)
}

// settle is Close for the first launches alone.
func (p *JobPage) settle(launches int, at time.Time) {
	for launch := 1; launch <= launches; launch++ {
		if !slices.ContainsFunc(p.Next.Launches, func(l LaunchRead) bool { return l.Launch == launch }) {
			p.Next.Launches = append(p.Next.Launches, LaunchRead{Launch: launch})
		}
	}
	slices.SortStableFunc(p.Next.Launches, func(a, b LaunchRead) int { return cmp.Compare(a.Launch, b.Launch) })

	for i := range p.Next.Launches {
		read := &p.Next.Launches[i]
		gap := events.TurnStep{Number: read.Number + 1, Kind: events.StepGap, At: at}
		gap.Text = "the last steps of this launch may be missing: they were not copied from its node in time"
		if read.Token == "" {
			gap.Text = "no step of this launch is kept: its command never asked the model, or its steps have expired or were lost"
		}

		if read.Launch <= launches && !read.Settled && p.add(read, gap) {
			read.Number-- // its node may yet return a step with that number
			read.Settled = true
		}
	}
}
