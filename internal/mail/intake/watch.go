package intake

import (
	"cmp"
	"context"
	"sync"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// Watch is Await, and meanwhile calls show with the previews of the work, from the beginning of the attempt that is
// running. An error of show ends the watch, and is returned. While show blocks, pieces of text are joined and
// discarded text is skipped; nobody else waits. Visitors and send tokens are shown no steps.
func (in *Intake) Watch(ctx context.Context, who identity.Principal, ref Ref, show func(preview.Event) error) (projections.Completion, error) {
	ref, refused := Readable(who, ref)
	if in.Previews == nil || refused != nil || in.mayBeOthers(ctx, who, ref) {
		return in.Await(ctx, who, ref)
	}

	own := ref
	own.sent = nil                                                // that was just checked
	if c, found, _ := in.Read(ctx, who, own); found && c.Erased { // its holder keeps a turn's previews for some seconds
		return c, nil
	}

	var (
		awaiting sync.WaitGroup
		result   projections.Completion
		failed   error
	)
	defer awaiting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	progress := make(chan work)
	awaiting.Go(func() {
		defer close(progress)
		result, failed = in.await(ctx, ref, func(w work) {
			select {
			case progress <- w:
			case <-ctx.Done():
			}
		})
		result, failed = in.checked(ctx, who, ref, result, failed)
	})
	v := &viewing{in: in, steps: who.Has(identity.Read), show: show, work: ref.work()}
	v.reader = in.Previews.Open(live.Key{Handle: ref.Handle, ID: ref.ID}, false)
	defer func() { v.reader.Close() }()
	for {
		var err error
		select {
		case <-v.reader.Changed():
			err = v.flush(true)
		case w, more := <-progress:
			switch {
			case more:
				err = v.goOn(ctx, w)
			case failed != nil:
				return result, failed
			default:
				return shownTo(who, in.WithReply(ctx, result)), v.finish(ctx, result)
			}
		}
		if err != nil {
			return projections.Completion{}, err
		}
	}
}

// viewing is the state of one Watch.
type viewing struct {
	in    *Intake
	steps bool
	show  func(preview.Event) error

	work    work
	reader  *live.Reader // of the mail work.last.Next
	waiting string       // what the caller was told last
}

// flush shows what is new and, if the work goes on, what it waits for.
func (v *viewing) flush(goesOn bool) error {
	news, holder := v.reader.Next()
	for _, e := range news {
		if e.Kind == preview.Step && !v.steps {
			continue
		}
		v.waiting = ""
		if err := v.show(e); err != nil {
			return err
		}
	}
	if len(news) > 0 && v.work.job == events.JobWaiting { // the person has decided since the job was read
		v.work.job = events.JobResuming
	}
	waiting := waitsFor(v.work, holder)
	if !goesOn || waiting == v.waiting {
		return nil
	}
	if v.waiting = waiting; waiting == "" {
		return nil
	}
	return v.show(preview.Event{Kind: preview.Waiting, Text: waiting})
}

// waitsFor returns what work waits for, or "". holder is the holder's view, which takes all mail that does not run
// for queued: also the result of a job, or a seat's answer, that does not exist yet.
func waitsFor(w work, holder string) string {
	switch {
	case w.job == events.JobWaiting:
		return preview.ForPerson
	case w.turns == 0, w.job == events.JobReady, w.job == events.JobResuming:
		return holder
	}
	return ""
}

// goOn takes the newest state of the work, and moves on to its next mail if there is one.
func (v *viewing) goOn(ctx context.Context, w work) error {
	if err := v.moveTo(ctx, w.last.Next, w.last); err != nil {
		return err
	}
	v.work = w
	return v.flush(true)
}

// moveTo shows the rest of the turn that was watched, if id is other mail, and then watches that. done is the
// newest completion of the work.
func (v *viewing) moveTo(ctx context.Context, id string, done projections.Completion) error {
	if id == v.work.last.Next {
		return nil
	}
	v.reader.Finish(ctx, done.Owner.NodeID(), done.Epoch)
	err := v.flush(false)
	v.reader.Close()
	v.reader = v.in.Previews.Open(live.Key{Handle: done.Handle, ID: id}, v.reader.Shown())
	return err
}

// finish shows the last previews before the result.
func (v *viewing) finish(ctx context.Context, result projections.Completion) error {
	if err := v.moveTo(ctx, cmp.Or(result.EventID, v.work.last.Next), result); err != nil {
		return err
	}
	v.reader.Finish(ctx, result.Owner.NodeID(), result.Epoch)
	return v.flush(false)
}
