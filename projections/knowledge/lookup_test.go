package knowledge_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// served adds a customer's turn, and every fifth time a note.
func (h *history) served(n int, scope, customer string) events.RowID {
	work := fmt.Sprint("w", n)
	e := events.EpisodeRecorded{
		Asked: fmt.Sprintf("Please deliver order %d to harbour %d", n, n%7), People: []string{customer}, Conversation: "with-" + customer,
		Outcome: events.OutcomeDone, Ended: h.now(),
	}
	e.Origin, e.Key = events.Origin{By: events.ByTurn, WorkKey: work, Who: customer, Scope: scope}, events.RowKey(work)
	h.add(e)
	if n%5 == 0 {
		c, _, _ := h.KeepNote("dev", events.NoteKept{RowBody: events.RowBody{Origin: e.Origin}, Text: fmt.Sprint("Order ", n, " goes by boat")}, h.now())
		h.add(c.Event)
	}
	return events.IDOf(e)
}

// TestLookupsAgreeWithScans: while rows come and go, a view has exactly the rows of its scope, and a seat that keeps
// lookups answers as a copy without them does.
func TestLookupsAgreeWithScans(t *testing.T) {
	t.Parallel()
	ids := func(rows []knowledge.Row) (all []events.RowID) {
		for _, r := range rows {
			all = append(all, r.ID)
		}
		return all
	}
	for seed := range uint64(10) {
		r, h := rand.New(rand.NewPCG(seed, 0)), &history{}
		var turns []events.RowID
		for n := range 150 {
			customer := fmt.Sprint("p", r.IntN(4))
			mode := []events.ScopeMode{events.ScopeSeat, events.ScopeSender, events.ScopeConversation}[r.IntN(3)]
			scope := knowledge.Scope{Name: mode.Of(events.Mail{Sender: customer, Conversation: "with-" + customer}, nil), Mode: mode}
			turns = append(turns, h.served(n, scope.Name, customer))
			switch some := turns[r.IntN(len(turns))]; r.IntN(6) {
			case 0:
				h.Drop(some)
			case 1:
				if c, known, err := h.Forget("dev", some, "ops", "wrong", told); err == nil && !known {
					h.add(c.Event)
				}
			}
			want := slices.DeleteFunc(h.Rows(h.now()), func(row knowledge.Row) bool { return h.ScopeOf(mode, row) != scope.Name })
			if got := h.In(scope).Rows(h.now()); !slices.Equal(ids(got), ids(want)) {
				t.Fatalf("seed %d, turn %d: %+v has %v, want %v", seed, n, scope, ids(got), ids(want))
			}
			answers := func(s *knowledge.Seat) []any {
				p, _, _ := s.Person(customer)
				return []any{p, s.Conversed("with-"+customer, 50), ids(s.Rows(h.now(), events.KindNote))}
			}
			if got, want := answers(&h.Seat), answers(h.Copy()); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, turn %d: got %v, want %v", seed, n, got, want)
			}
		}
	}
}

// BenchmarkOpenInScope reports how much longer the opening of a scope with 10 turns takes on a seat with 1,000
// such scopes than on one with 10.
func BenchmarkOpenInScope(b *testing.B) {
	scope := knowledge.Scope{Name: "sender:p7", Mode: events.ScopeSender}
	var seats [2]history
	for i, scopes := range []int{10, 1000} {
		for n := range 10 * scopes {
			customer := fmt.Sprint("p", n/10)
			seats[i].served(n, "sender:"+customer, customer)
		}
		seats[i].Index()
		seats[i].In(scope)
	}
	a := knowledge.Asking{Text: "Where is order 72 for the harbour?", People: []string{"p7"}, Conversation: "with-p7", Now: start}
	var took [2]time.Duration
	for b.Loop() {
		for i := range seats {
			began := time.Now()
			seats[i].In(scope).Open(a)
			took[i] += time.Since(began)
		}
	}
	b.ReportMetric(float64(took[1])/float64(took[0]), "large/small")
}
