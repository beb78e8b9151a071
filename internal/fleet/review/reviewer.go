package review

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections"
)

// Limits of the search for undone edits.
const (
	maxRevisions    = 50
	maxHistoryBytes = 2 * company.MaxDocument
	historyTimeout  = 10 * time.Second
)

// A Reviewer gathers what a review needs from the views, the event log and the nodes. It is safe for concurrent use.
type Reviewer struct {
	// CatchUp waits until the views have the newest revision.
	CatchUp func(context.Context) error
	View    func(func(projections.Reader) error) error
	// Document reads the revision at a position of the event log.
	Document func(ctx context.Context, position uint64) (string, error)
	Lapsed   func(events.Incarnation) bool
	Ask      func(ctx context.Context, node string, q Question) (Answer, error)
	// MaxQuestion is the size of the largest question that Ask can send to another node, in bytes of JSON.
	MaxQuestion int
	// HasPages reports whether the estate has a page that an entry of a role's documents matches.
	HasPages func(ctx context.Context, prefix string) (bool, error)
}

// Review says what would follow if actor applied a valid document over a revision, which is 0 for none. It returns no
// error, because a fleet in trouble must still take the file that repairs it, if by force. It
// calls beforeWait when the costly work is done, and it begins to wait for the nodes.
func (v Reviewer) Review(ctx context.Context, actor string, document []byte, over uint64, beforeWait func()) (r Report) {
	history, err := v.history(ctx, over)
	if err != nil && len(history) == 0 {
		r.failed("what the file changes, and whether a seat would stop", err)
		r.addDoubt("", passingDoubt)

		return r
	}

	r = Compare(actor, document, history)
	if err != nil {
		r.failed(fmt.Sprintf("whether the file undoes an edit of revision %d or earlier", history[len(history)-1].Number), err)
	}

	if err := v.addEffects(ctx, &r, document, history, beforeWait); err != nil {
		r.failed("whether a seat would stop", err)
		r.addDoubt("", passingDoubt)
	}

	return r
}

func (r *Report) failed(what string, err error) {
	r.Unchecked = append(r.Unchecked, company.Problem{Message: what + ": " + err.Error()})
}

// history reads revisions from newest backwards. With an error, it returns those that it has read.
func (v Reviewer) history(ctx context.Context, newest uint64) (history []Revision, _ error) {
	if newest == 0 {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	if err := v.CatchUp(ctx); err != nil {
		return nil, fmt.Errorf("wait for revision %d: %w", newest, err)
	}

	var page projections.Page[projections.Company]
	err := v.View(func(views projections.Reader) (err error) {
		page, err = views.CompanyRevisions(newest+1, maxRevisions+1) // an edit shows only beside the revision before it
		return err
	})
	if err != nil {
		return nil, err
	}

	size := 0
	for _, stored := range page.Items {
		text, err := v.Document(ctx, stored.Position)
		if err != nil {
			return history, fmt.Errorf("read revision %d: %w", stored.Revision, err)
		}

		size += len(text)
		if size > maxHistoryBytes {
			return history, fmt.Errorf("only %d MiB of revisions are searched", maxHistoryBytes>>20)
		}
		history = append(history, Revision{Number: stored.Revision, Actor: stored.Actor, Document: []byte(text)})
	}

	return history, nil
}

// addEffects adds what the document would do to stored data and to seats.
func (v Reviewer) addEffects(ctx context.Context, r *Report, document []byte, history []Revision, beforeWait func()) error {
	var before company.Company
	after, err := company.ParseApplied("", document)
	if err == nil && len(history) > 0 {
		before, err = company.ParseApplied("", history[0].Document)
	}
	if err != nil {
		return err
	}
	r.Warnings = append(r.Warnings, Deletions(before, after)...)

	var (
		live  []projections.Node
		seats []Seat
	)
	err = v.View(func(views projections.Reader) error {
		fleet, err := views.Fleet()
		if err != nil {
			return err
		}
		live = slices.DeleteFunc(slices.Clone(fleet.Nodes), func(n projections.Node) bool { return n.Holder == nil || v.Lapsed(n.Holder.Owner) })

		seats, err = v.affected(views, fleet.Nodes, live, before, after)
		if err != nil {
			return err
		}

		return r.addRemoved(views, company.Diff(before, after).Removed)
	})
	if err != nil {
		return err
	}

	packed, _, err := company.Pack(document, company.MaxDocument)
	if err != nil {
		return err
	}

	beforeWait()
	secrets := newSecrets(before, after)
	common := Question{Document: packed, Secrets: slices.Compact(slices.Sorted(maps.Values(secrets)))}
	answers := v.askNodes(ctx, common, live, seats)

	for _, seat := range seats {
		r.AddSeat(seat, answers)
	}
	r.addSecrets(secrets, answers)
	v.addDocuments(ctx, r, before, after)

	return nil
}

// addRemoved warns of each removed seat that a node holds.
func (r *Report) addRemoved(views projections.Reader, handles []string) error {
	for _, handle := range handles {
		now, _, err := views.Seat(handle)
		if err != nil {
			return err
		}

		if now.Holder != nil {
			text := "the file removes this running seat; its mail is deleted after the grace period"
			r.Warnings = append(r.Warnings, company.Problem{Path: "roles[" + handle + "]", Message: text})
		}
	}

	return nil
}

// affected returns the seats that nodes would check after the change. They leave the others alone.
func (v Reviewer) affected(views projections.Reader, all, live []projections.Node, before, after company.Company) (seats []Seat, _ error) {
	diff := company.Diff(before, after)
	handles := slices.Concat(diff.Added, diff.Moved, diff.Changed)
	slices.Sort(handles)

	for _, handle := range slices.Compact(handles) {
		now, _, err := views.Seat(handle)
		if err != nil {
			return nil, err
		}

		var s Seat
		s.Before, _ = before.Role(handle)
		s.After, _ = after.Role(handle)
		if now.Holder != nil && !v.Lapsed(now.Holder.Owner) {
			s.Holder = now.Holder.NodeID()
		}

		s.Runs = s.runs(now, live)
		s.Away = !s.Runs && s.runs(now, all)
		s.Nodes = s.candidates(s.After.Placement, live)
		seats = append(seats, s)
	}

	return seats, nil
}

// runs reports whether the seat is served, or would soon be served again without the file.
func (s Seat) runs(now projections.Seat, live []projections.Node) bool {
	_, failed := now.StartError()
	betweenHolders := now.Listed() && now.Epoch > 0 && len(s.candidates(s.Before.Placement, live)) > 0
	placed := s.Holder != "" || betweenHolders

	return placed && !failed || now.HandoffAt != 0
}

// candidates returns the nodes that could hold the seat. A cordoned or draining node claims none, but may keep its own.
func (s Seat) candidates(at company.Placement, live []projections.Node) (ids []string) {
	wanted := placement.Seat{Node: at.Node, Labels: at.Labels}
	for _, n := range live {
		claims := slices.Contains(n.Roles, events.RoleSeats) && !n.Cordoned && !n.Draining
		if (claims || n.ID == s.Holder) && wanted.Fits(placement.Node{ID: n.ID, Labels: n.Labels}) {
			ids = append(ids, n.ID)
		}
	}

	return ids
}

// askNodes asks all nodes at once, each about the seats that it holds or could hold. Every live node is asked
// about the secrets in common.
func (v Reviewer) askNodes(ctx context.Context, common Question, live []projections.Node, seats []Seat) map[string]Answer {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	handles := map[string][]string{}
	if len(common.Secrets) > 0 {
		for _, node := range live {
			handles[node.ID] = nil
		}
	}

	for _, s := range seats {
		for _, node := range s.Nodes {
			handles[node] = append(handles[node], s.After.Handle)
		}
		if s.Holder != "" && !slices.Contains(s.Nodes, s.Holder) {
			handles[s.Holder] = append(handles[s.Holder], s.After.Handle)
		}
	}

	var (
		asking sync.WaitGroup
		mu     sync.Mutex // guards answers
	)
	answers := map[string]Answer{}
	for node, asked := range handles {
		asking.Go(func() {
			answer := v.ask(ctx, node, Question{Document: common.Document, Handles: asked, Secrets: common.Secrets})

			mu.Lock()
			defer mu.Unlock()
			answers[node] = answer
		})
	}
	asking.Wait()

	return answers
}

// ask returns a node's answer, or one that says why there is none.
func (v Reviewer) ask(ctx context.Context, node string, q Question) Answer {
	answer, err := v.Ask(ctx, node, q)
	if err == nil {
		return answer
	}

	encoded, _ := json.Marshal(q) // bytes and strings always encode
	if len(encoded) > v.MaxQuestion {
		err = fmt.Errorf("%w (%d KiB when packed; the limit is %d KiB)", errTooLarge, len(encoded)>>10, v.MaxQuestion>>10)
	}

	return Answer{Err: err}
}
