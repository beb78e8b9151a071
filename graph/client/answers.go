package client

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// The API's answers that several callers read, under the API's own names. A pointer is
// nil where the API answers null.

// AsOf says how current an answer is.
type AsOf struct {
	AnsweredBy string     `json:"answeredBy"`
	Position   string     `json:"position"`
	AsOf       *time.Time `json:"asOf"`
	Lag        *int       `json:"lag"`
	Copy       string     `json:"copy"`
}

// AsOfFields asks for an AsOf.
const AsOfFields = `asOf { answeredBy position asOf lag copy }`

// Seat is a seat in a list.
type Seat struct {
	Handle  string      `json:"handle"`
	AgentID string      `json:"agentId"`
	Title   *string     `json:"title"`
	State   string      `json:"state"`
	Owner   *string     `json:"owner"`
	Epoch   *string     `json:"epoch"`
	Since   *time.Time  `json:"since"`
	Paused  bool        `json:"paused"`
	Working *bool       `json:"working"` // nil: not known
	Error   LastError   `json:"lastError"`
	Start   *string     `json:"startError"` // why no node could start it
	Silence *SilentNode `json:"silence"`
	Load    *Load       `json:"load"` // nil: not known, or not asked for
}

// Load is what one seat, or several together, are working on.
type Load struct {
	RunningTurns         int     `json:"runningTurns"`
	Concurrency          *int    `json:"concurrency"`
	HeldConversations    int     `json:"heldConversations"`
	WaitingConversations *int    `json:"waitingConversations"`
	MoreWaiting          bool    `json:"moreWaiting"`
	OldestWait           *string `json:"oldestWait"`
	OldestWaitSeat       *string `json:"oldestWaitSeat"`
	WaitsFor             *string `json:"waitsFor"`
	ChannelError         *string `json:"channelError,omitempty"`
	RepositoryNote       *string `json:"repositoryNote,omitempty"` // LoadFields does not ask for it
}

// LoadFields asks for a Load.
const LoadFields = `load { runningTurns concurrency heldConversations waitingConversations moreWaiting oldestWait oldestWaitSeat waitsFor channelError }`

// SeatFields asks for a Seat.
const SeatFields = `handle agentId title state owner epoch since paused working startError ` + LastErrorFields + ` ` + SilenceFields

// SilentNode is what is known of a node that has gone silent.
type SilentNode struct {
	Since time.Time `json:"since"`
	Moves time.Time `json:"seatsMoveAt"`
}

// SilenceFields asks for a SilentNode.
const SilenceFields = `silence { since seatsMoveAt }`

// LastError is the newest attempt on mail that failed.
type LastError struct {
	State   string     `json:"state"` // NONE when none did, and "" of a node that does not say
	Why     *string    `json:"why"`
	At      *time.Time `json:"at"`
	Attempt *int       `json:"attempt"`
	Next    *time.Time `json:"nextAttempt"`
	Mail    *string    `json:"mailSequence"`
}

// LastErrorFields asks for a LastError.
const LastErrorFields = `lastError { state why at attempt nextAttempt mailSequence }`

// Node is the id of the node that the log names as the holder; "" when there is none.
func (s Seat) Node() string {
	if s.Owner == nil {
		return ""
	}
	id, _, _ := strings.Cut(*s.Owner, ":")
	return id
}

// Page is one page of a list.
type Page[T any] struct {
	AsOf  AsOf `json:"asOf"`
	Edges []struct {
		Node T `json:"node"`
	} `json:"edges"`
	PageInfo PageInfo `json:"pageInfo"`
}

// PageInfo says whether a list goes on, and where.
type PageInfo struct {
	HasNextPage bool    `json:"hasNextPage"`
	EndCursor   *string `json:"endCursor"`
}

// Nodes returns the page's items; an empty page is [] in JSON, not null.
func (p Page[T]) Nodes() []T {
	nodes := make([]T, len(p.Edges))
	for i, e := range p.Edges {
		nodes[i] = e.Node
	}
	return nodes
}

// MaxPage is how many items of a list a node gives at once.
const MaxPage = 500

const maxSeats = 200_000 // that one list may have

const seatsQuery = `query($filter: SeatFilter, $first: Int, $after: String) {
  seats(filter: $filter, first: $first, after: $after) {
    ` + AsOfFields + `
    edges { node { %s } }
    pageInfo { hasNextPage endCursor }
  }
}`

// SeatPage asks for the first seats of a list, or for those after a cursor.
func (cl *Client) SeatPage(ctx context.Context, filter map[string]any, first int, after *string) (Page[Seat], error) {
	return cl.seatPage(ctx, SeatFields, filter, first, after)
}

func (cl *Client) seatPage(ctx context.Context, fields string, filter map[string]any, first int, after *string) (Page[Seat], error) {
	variables := map[string]any{"first": first}
	if len(filter) > 0 {
		variables["filter"] = filter
	}
	if after != nil {
		variables["after"] = *after
	}
	got, err := Ask[struct{ Seats Page[Seat] }](ctx, cl, fmt.Sprintf(seatsQuery, fields), variables)
	return got.Seats, err
}

// Seats calls fn with every page of the list, and returns how current the first and the last page
// are.
func (cl *Client) Seats(ctx context.Context, filter map[string]any, fn func([]Seat) error) (first, last AsOf, err error) {
	return cl.seats(ctx, SeatFields, filter, fn)
}

// SeatsWithLoad is Seats with each seat's Load, for which the node asks the holders.
func (cl *Client) SeatsWithLoad(ctx context.Context, filter map[string]any, fn func([]Seat) error) (first, last AsOf, err error) {
	return cl.seats(ctx, SeatFields+" "+LoadFields, filter, fn)
}

func (cl *Client) seats(ctx context.Context, fields string, filter map[string]any, fn func([]Seat) error) (first, last AsOf, err error) {
	var after *string
	for read := 0; ; {
		page, err := cl.seatPage(ctx, fields, filter, MaxPage, after)
		if err != nil {
			return first, last, err
		}
		last = page.AsOf
		if read == 0 {
			first = last
		}
		if err := fn(page.Nodes()); err != nil {
			return first, last, err
		}
		read += len(page.Edges)
		next := page.PageInfo.EndCursor
		switch {
		case !page.PageInfo.HasNextPage:
			return first, last, nil
		case read > maxSeats:
			return first, last, fmt.Errorf("the list goes on after %d seats, which is where this command stops; narrow it with --prefix, --node or --state", read)
		case next == nil || len(page.Edges) == 0 || after != nil && *next == *after:
			return first, last, fmt.Errorf("the node at %s says that the list goes on, but not where; it may run another version", cl.Addr())
		}
		after = next
	}
}
