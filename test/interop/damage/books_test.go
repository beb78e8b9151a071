package damage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// books are what the event log has, as its leader serves it. They never come from a node's views or from a holder's
// memory, which would still have what the event log has lost.
type books struct {
	waiting     map[string]bool   // ids of the mail at pausedSeat
	completions map[string]uint64 // positions, by the id of the mail
	jobs        map[string]events.JobRecorded
	rows        map[string]bool // ids of the rows of memory
}

func readBooks(ctx context.Context, api *client.Client) (books, error) {
	b := books{waiting: map[string]bool{}, completions: map[string]uint64{}, jobs: map[string]events.JobRecorded{}, rows: map[string]bool{}}
	if err := b.readWaiting(ctx, api); err != nil {
		return b, err
	}

	export, err := api.Export(ctx)
	if err != nil {
		return b, err
	}
	defer export.Close()

	return b, b.readExport(export)
}

func (b books) readWaiting(ctx context.Context, api *client.Client) error {
	const list = `query($seat: ID!, $after: String) {
	  waitingMail(handle: $seat, first: 100, after: $after) { edges { node { id } } pageInfo { hasNextPage endCursor } } }`
	type answer struct {
		WaitingMail client.Page[struct{ ID string }]
	}

	for page := (client.PageInfo{HasNextPage: true}); page.HasNextPage; {
		got, err := client.Ask[answer](ctx, api, list, map[string]any{"seat": pausedSeat, "after": page.EndCursor})
		if err != nil {
			return err
		}

		for _, mail := range got.WaitingMail.Nodes() {
			b.waiting[mail.ID] = true
		}
		page = got.WaitingMail.PageInfo
	}

	return nil
}

func (b books) readExport(export io.Reader) error {
	reader, err := audit.NewReader(export)
	if err != nil {
		return err
	}
	subjects, err := events.NewSubjects(reader.Header().Prefix)
	if err != nil {
		return err
	}

	for {
		entry, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		recorded, err := events.Decode(subjects, entry.Message)
		if err != nil {
			return fmt.Errorf("message %d of %s: %w", entry.Message.Seq, entry.Message.Stream, err)
		}
		switch e := recorded.Event.(type) {
		case events.TurnCompleted:
			b.completions[e.EventID] = recorded.Seq
		case events.JobRecorded:
			b.jobs[e.ID()] = e
		case events.NoteKept:
			b.rows[string(events.KindNote)+"-"+e.Key] = true
		}
	}
}

// owed is what the fleet had acknowledged at some moment, and so must have ever after.
type owed struct {
	mail             []order
	approvals, notes []string
	completions      map[string]uint64 // as in books
	resumed          bool              // pausedSeat must have done its mail too
}

// lacks names what is owed and not in the books. Work that is under way is among it.
func (b books) lacks(o owed) (lacking []string) {
	for _, mail := range o.mail {
		mayWait := !o.resumed && b.waiting[mail.id()]
		if b.completions[mail.id()] == 0 && !mayWait {
			lacking = append(lacking, fmt.Sprintf("the mail %s to %s", mail.id(), mail.seat()))
		}
	}
	for id, position := range o.completions {
		if b.completions[id] != position {
			lacking = append(lacking, fmt.Sprintf("the completion of %s at position %d", id, position))
		}
	}

	for _, id := range o.approvals {
		if job := b.jobs[id]; !job.Approved || job.State != events.JobEnded {
			lacking = append(lacking, fmt.Sprintf("the approval and the end of %s, whose state is %q", id, job.State))
		}
	}
	for _, id := range o.notes {
		if !b.rows[id] {
			lacking = append(lacking, "the row "+id)
		}
	}

	return lacking
}

// An auditor compares the event log with what the shop was told, and with what it has read before.
type auditor struct {
	*fleet
	last    books
	resumed bool
}

func (a *auditor) owed() owed {
	return owed{
		mail: a.shop.mail.all(), approvals: a.shop.approvals.all(), notes: a.shop.notes.all(),
		completions: a.last.completions, resumed: a.resumed,
	}
}

// awaitBooks waits until a server has all that is owed now, and the fleet has done that work. before precedes each reading.
func (a *auditor) awaitBooks(at *server, before func() error) {
	a.T.Helper()
	want := a.owed()
	poll.UntilNil(a.T, limit, 2*time.Second, at.ID+" has all that was acknowledged", func() error {
		a.supervise()
		if err := before(); err != nil {
			return err
		}

		got, err := readBooks(a.T.Context(), at.Admin)
		if err != nil {
			return err
		}
		if lacking := got.lacks(want); len(lacking) > 0 {
			return fmt.Errorf("it lacks %d things, such as %q", len(lacking), lacking[:min(10, len(lacking))])
		}
		a.last = got

		return nil
	})
}

// checkAsLeader makes a server the leader, so that it is its copy that is read, and checks that copy.
func (a *auditor) checkAsLeader(s *server) {
	a.T.Helper()
	a.awaitBooks(s, func() error { return a.tenure(s, "server", "lead", s.ID, "--reason", "a trial") })
	a.checkCalls()
	a.audit(s)
}

// audit repeats only an audit that has come to no verdict.
func (a *auditor) audit(at *server) {
	a.T.Helper()
	a.await("the audit passes on "+at.ID, func() error {
		err := a.tenure(at, "audit")
		if err != nil && strings.Contains(err.Error(), "violations") {
			a.T.Fatal(err)
		}

		return err
	})
}

// checkCalls checks that no call was repeated, and that the shop has seen each approved call that counts as made.
func (a *auditor) checkCalls() {
	a.T.Helper()
	seen := map[string]int{}
	for _, o := range a.shop.calls.all() {
		seen[o.id()]++
	}

	for _, id := range slices.Sorted(maps.Keys(seen)) {
		if seen[id] > 1 {
			a.T.Fatalf("the call of %s was made %d times", id, seen[id])
		}
	}
	for id, job := range a.last.jobs {
		if job.Outcome == events.JobMade && seen[job.Conversation] == 0 {
			a.T.Fatalf("%s counts the call of %q as made, and the shop has not seen it", id, job.Conversation)
		}
	}
}

// finish has the paused seat do its mail, and waits for the end of all work. No more mail may arrive.
func (a *auditor) finish() {
	a.T.Helper()
	a.operate(a.servers[0], "seat", "resume", pausedSeat)
	a.resumed = true
	a.awaitBooks(a.servers[0], nothing)

	// A crash can lose a call that is under way, but not many.
	all := a.owed()
	calls := a.shop.calls.all()
	a.T.Logf("%d mails, %d calls, %d approvals and %d notes", len(all.mail), len(calls), len(all.approvals), len(all.notes))
	if min(len(calls), len(all.notes)) < len(all.mail)*3/4 {
		a.T.Error("the fleet has done too little of its work")
	}

	approved := slices.DeleteFunc(calls, func(o order) bool { return !o.needsApproval() })
	if len(approved) <= len(all.approvals)*3/4 {
		a.T.Errorf("only %d approved calls have reached the shop", len(approved))
	}
}

func nothing() error { return nil }
