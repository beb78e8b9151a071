package node

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/mail/links"
	"github.com/seat-tenure/tenure/internal/node/console"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/projections"
)

// handler is what the API's listener serves.
func (n *Node) handler() http.Handler {
	state := metrics.State{
		Host: n.host, Copies: answers{n}, Streams: followed, Foreign: n.foreign.Count, LogClock: n.logClock,
		Connected: n.answered, StoreStopped: n.StoreStopped, NotReady: n.NotReady,
	}
	n.modules.metrics(&state)
	n.Metrics.Read(state)
	n.Metrics.ReadLoads(n.host.Held, n.inboxes.Load)
	deps := n.apiDeps()
	mux := http.NewServeMux()
	mux.Handle("/metrics", graph.Beside(deps, n.Metrics.Handler()))
	api := tracing.Handler(graph.New(deps))
	mux.Handle("/", api)
	for _, m := range n.modules {
		if m.linkPage != nil {
			mux.Handle(links.Path, m.linkPage) // the link is the credential, so it is not traced
		}
	}
	mux.Handle("GET /{$}", console.Handler())
	mux.Handle("GET /assets/", console.Handler())
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/files/") { // the mux would redirect a bad path to another file
			api.ServeHTTP(w, r)
		} else {
			mux.ServeHTTP(w, r)
		}
	})
}

func (n *Node) apiDeps() graph.Deps {
	a := answers{n}
	deps := graph.Deps{
		Node: n.Config.Node.ID, Self: n.self, LeaseTTL: n.Store.LeaseTTL(), Subjects: n.Store.Subjects(),
		Views: a, Leases: a, Company: a, Inboxes: newInboxReader(n), Mailboxes: newInboxReader(n), Completions: a, Events: a, Feed: n.feed, Duties: n.listDuties,
		NewestCompany: n.shell.Company,
		Mail:          n.shell, Host: n.host, Operator: n.operator, Loads: n.operator, Readiness: n, Tokens: n.API.Tokens, Log: n.Log,
		Hosts: n.publicHosts,
	}
	deps.LastOfFleet = broker.FactsOf(n.Store, events.StreamFleet).Last
	deps.NextOfFleet = broker.FactsOf(n.Store, events.StreamFleet).Next
	deps.NextMail = func(ctx context.Context, handle string, from uint64) (events.Message, error) {
		return n.mail.Next(ctx, handle, events.Inbox, from)
	}
	deps.Ledger = n.shell
	deps.Digests = n.mailDigests()
	deps.ViewsChanged = n.Views.Changed
	n.modules.api(&deps)

	return deps
}

// bulkLog returns the log for long reads: over the API's own connection, if the node has the role api.
func (n *Node) bulkLog() broker.Store {
	if n.API != nil && n.API.Log != nil {
		return n.API.Log
	}
	return n.Store
}

// publicHosts returns the names under which a proxy may serve this node.
func (n *Node) publicHosts() []string {
	c, _ := n.roster.Current()
	return n.Config.PublicHosts(c.URL)
}

// answers reads what the API asks for: this node's views and, where they do not have it,
// the log. It implements the interfaces of graph.Deps that only read.
type answers struct{ n *Node }

// View implements graph.Views.
func (a answers) View(_ context.Context, fn func(projections.Reader) error) error {
	return a.n.view(fn)
}

// silentFor is how long the log's leader may not answer before this node can no longer tell
// whether its copy is level with the log. The node asks every second, and an answer may
// take three.
const silentFor = 5 * time.Second

// answered says whether this node reaches the broker, and the log's leader answers. A node that carries
// the log stays connected to its own server when the others are gone.
func (n *Node) answered() bool { return n.Store.Connected() && n.logClock.Silence() <= silentFor }

// Copy implements graph.Views. A node that is cut off hears of nothing new, which looks the
// same as if there were nothing: then the copy's state is unknown (docs/design/event-log.md).
func (a answers) Copy(st events.Stream) projections.Copy {
	c := a.n.Views.Copy(st)
	if a.n.logClock.Silence() > silentFor && (c.State == projections.CopyCurrent || c.State == projections.CopyBehind) {
		c.State, c.LagKnown, c.Why = projections.CopyUnknown, false, "the log's leader does not answer"
	}
	return c
}

// Await implements graph.Completions.
func (a answers) Await(ctx context.Context, handle, eventID string) (projections.Completion, error) {
	return a.n.Views.AwaitCompletion(ctx, handle, eventID)
}

// Liveness implements graph.Leases: it judges a presence as a sweep does.
func (a answers) Liveness(owner events.Incarnation) events.Liveness {
	if a.n.host.EndOf(owner) != 0 {
		return events.Lapsed
	}
	return a.livenessByTTL(owner)
}

// livenessByTTL judges a presence by its newest event alone. So a node that has crashed has one TTL to come back.
func (a answers) livenessByTTL(owner events.Incarnation) events.Liveness {
	_, here := a.n.host.Presence()
	if owner == a.n.self {
		if here {
			return events.Live
		}
		return events.LivenessUnknown // it gave its presence up, which others may not have seen yet
	}
	last, since, known := a.n.host.Seen(owner)
	if !known {
		return events.LivenessUnknown
	}
	age, known := a.n.logClock.UnseenFor(last)
	ttl := a.n.Store.LeaseTTL()
	judged := events.Judge(ttl, age, known)
	if judged == events.Lapsed && since > ttl/2 && events.Judge(ttl, age-since, known) == events.Live {
		return events.LivenessUnknown // this node has stood still since its last pass, and the peer may have renewed meanwhile
	}

	return reportedLiveness(judged, here, a.n.logClock.Silence() < ttl/2)
}

// reportedLiveness turns the log clock's verdict on a presence into what the API reports. here is true if this node
// has its own presence. answered is true if the log's leader has reported the log's end well within a lease's TTL.
func reportedLiveness(judged events.Liveness, here, answered bool) events.Liveness {
	switch {
	case judged == events.LivenessUnknown && here && answered: // a pass has read a renewal that came after that answer
		return events.Live
	case judged == events.Lapsed && !here: // this node is cut off, and hears of no renewal (L8)
		return events.LivenessUnknown
	}
	return judged
}

func (a answers) lapsed(owner events.Incarnation) bool { return a.Liveness(owner) == events.Lapsed }

// Expires implements graph.Leases: the broker's time of the lease's newest event plus the
// TTL, for people to read (L6). It is zero when that is not known.
func (a answers) Expires(ctx context.Context, lease events.Lease, epoch uint64) (time.Time, error) {
	msg, err := broker.FactsOf(a.n.Store, events.StreamFleet).Last(ctx, a.n.Store.Subjects().Family(lease))
	if err != nil {
		return time.Time{}, err
	}
	r, err := events.Decode(a.n.Store.Subjects(), msg)
	if err != nil {
		return time.Time{}, err
	}
	return expiry(r, epoch, a.n.Store.LeaseTTL(), time.Now()), nil
}

// Bounds implements graph.EventSource.
func (a answers) Bounds(ctx context.Context, st events.Stream) (graph.Bounds, error) {
	info, err := a.n.bulkLog().Stream(st).Info(ctx)
	return graph.Bounds{CreatedAt: info.CreatedAt, First: info.First, Last: info.Last}, err
}

// GetEach implements graph.EventSource.
func (a answers) GetEach(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error) {
	return a.n.bulkLog().Stream(st).GetEach(ctx, positions...)
}

// Follow implements graph.EventSource.
func (a answers) Follow(ctx context.Context, st events.Stream, from uint64, fn func([]events.Message, bool) error) error {
	return a.n.bulkLog().Stream(st).Follow(ctx, from, nil, fn)
}

// Company implements graph.Company.
func (a answers) Company() (company.Company, bool) { return a.n.roster.Current() }

// HasSeat implements graph.Company.
func (a answers) HasSeat(ctx context.Context, handle string) (bool, error) {
	return a.n.shell.HasSeat(ctx, handle)
}

// Document implements graph.Company.
func (a answers) Document(ctx context.Context, position uint64) (string, error) {
	r, err := broker.RecordAt(ctx, a.n.Store, events.StreamFleet, position)
	if err != nil {
		return "", err
	}
	c, is := r.Event.(events.CompanyApplied)
	if !is {
		return "", fmt.Errorf("position %d of the log holds no revision of the company", position)
	}
	doc, err := company.Unpack(c.Document)
	return string(doc), err
}
