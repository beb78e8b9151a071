package events

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// MemoryKind is a kind of row in a seat's memory.
type MemoryKind string

// The kinds of rows.
const (
	KindNote       MemoryKind = "note"       // one fact
	KindEpisode    MemoryKind = "episode"    // one turn, or a summary of several
	KindPerson     MemoryKind = "person"     // what is known of somebody
	KindSkill      MemoryKind = "skill"      // how to do something
	KindOnboarding MemoryKind = "onboarding" // the place in the company that the seat was introduced to
	KindUse        MemoryKind = "use"        // how often rows were recalled
	KindVector     MemoryKind = "vector"     // embeddings of rows
	KindCall       MemoryKind = "call"       // a call that reached outside, until its work is done
)

// MemoryKinds lists every kind of row.
var MemoryKinds = [...]MemoryKind{KindNote, KindEpisode, KindPerson, KindSkill, KindOnboarding, KindUse, KindVector, KindCall}

// RowID names a row within its seat's memory: its kind and its key, "note-3fa9…".
type RowID string

// NewRowID makes a row's id from its kind and from what the row is about, such as the text of a
// note. The same kind and text always give the same id.
func NewRowID(kind MemoryKind, of string) RowID {
	return RowID(string(kind) + "-" + Digest(of)[:rowKey])
}

// rowKey is how many hexadecimal digits a key has: 128 bits.
const rowKey = 32

// Split returns the kind and the key, and whether id can name a row.
func (id RowID) Split() (kind MemoryKind, key string, ok bool) {
	k, key, ok := strings.Cut(string(id), "-")
	return MemoryKind(k), key, ok && slices.Contains(MemoryKinds[:], MemoryKind(k)) && isRowKey(key)
}

func isRowKey(key string) bool {
	return len(key) == rowKey && strings.Trim(key, "0123456789abcdef") == ""
}

// Origin says where a row comes from. The engine fills it in, never a model.
type Origin struct {
	By OriginKind `json:"by"`
	// Who is the person who wrote the row, or who told the fact.
	Who     string  `json:"who,omitempty"`
	WorkKey string  `json:"work_key,omitempty"` // of the turn
	Run     string  `json:"run,omitempty"`      // of a turn without a work key
	From    []RowID `json:"from,omitempty"`     // rows that it was derived from
	Trust   Trust   `json:"trust"`
	Scope   string  `json:"scope,omitempty"` // whose row it is; see ScopeMode
}

// OriginKind says what wrote a row.
type OriginKind string

// What writes rows.
const (
	ByTurn       OriginKind = "turn"
	ByReflection OriginKind = "reflection"
	ByLearning   OriginKind = "learning"
	ByPerson     OriginKind = "person"
	ByImport     OriginKind = "import"
)

// Trust says how far to believe a row. A derived row is trusted no more than its weakest source.
type Trust string

// Trust, from the strongest to the weakest.
const (
	TrustOwn     Trust = "own"     // the seat's own experience
	TrustTold    Trust = "told"    // somebody said so
	TrustOutside Trust = "outside" // read somewhere
)

var trusts = []Trust{TrustOwn, TrustTold, TrustOutside}

// Weakest returns the trust that a row derived from rows of these trusts has.
func Weakest(all ...Trust) Trust {
	weakest := 0
	for _, t := range all {
		if i := slices.Index(trusts, t); i < 0 {
			return TrustOutside
		} else if i > weakest {
			weakest = i
		}
	}
	return trusts[weakest]
}

func (o Origin) validate() error {
	var err error
	if !slices.Contains([]OriginKind{ByTurn, ByReflection, ByLearning, ByPerson, ByImport}, o.By) {
		err = fmt.Errorf("origin.by cannot be %q", o.By)
	}
	if !slices.Contains(trusts, o.Trust) {
		err = errors.Join(err, fmt.Errorf("origin.trust cannot be %q", o.Trust))
	}
	return err
}

// MemoryEvent is an event of one row of a seat's memory.
type MemoryEvent interface {
	Event
	Row() RowBody
}

// RowBody is what the events of all rows have in common.
type RowBody struct {
	Handle string `json:"-"`
	Key    string `json:"-"`
	Origin Origin `json:"origin"`
	// Prev is the position of the version that this one replaced, 0 for the first. What a seat
	// knew earlier is read along it.
	Prev uint64 `json:"prev,omitempty"`
	Kept
}

// Row returns what the event has in common with those of other rows.
func (r RowBody) Row() RowBody { return r }

// IDOf returns the id of the row that the event is about.
func IDOf(e MemoryEvent) RowID {
	if f, ok := e.(RowForgotten); ok {
		return RowID(string(f.Kind) + "-" + f.Key)
	}
	_, form, _ := strings.Cut(entryOf(e).subject, "}.")
	kind, _, _ := strings.Cut(form, ".")
	return RowID(kind + "-" + e.Row().Key)
}

// whole checks the parts that every row needs. of is what its key is made from.
func (r RowBody) whole(kind MemoryKind, of string) error {
	err := errors.Join(ValidHandle(r.Handle), r.Origin.validate(), present("what the row is about", of))
	if err == nil && r.Key != Digest(of)[:rowKey] {
		err = fmt.Errorf("the row does not belong under the key of another %s", kind)
	}
	return err
}

// wholeScoped is whole for the kinds whose key includes the scope.
func (r RowBody) wholeScoped(kind MemoryKind, of string) error {
	if of != "" {
		of = Scoped(r.Origin.Scope, of)
	}
	return r.whole(kind, of)
}

// RowKey returns the key that NewRowID gives to a row about that.
func RowKey(of string) string { return Digest(of)[:rowKey] }

// RowVersions is how many versions the log keeps of a row, and how many takeovers of a memory.
// It keeps the newest.
const RowVersions = 12

// Limits of a row, in characters.
const (
	MaxNote      = 2_000
	MaxSkillBody = 20_000
)

func characters(field, s string, most int) error {
	if n := utf8.RuneCountInString(s); n > most {
		return fmt.Errorf("%s: %d characters, and %d are the most", field, n, most)
	}
	return nil
}

// MemoryOpened: a tenure took the seat's memory over. It fences the rows that are changed in
// place: they check the position of this event, so no former holder changes them any more.
type MemoryOpened struct {
	Handle string      `json:"-"`
	Epoch  uint64      `json:"epoch"`
	Owner  Incarnation `json:"owner"`
	Kept
}

func (e MemoryOpened) validate() error {
	return errors.Join(ValidHandle(e.Handle), tenure(e.Epoch, e.Owner))
}

// MemoryTrimmed: rows are about to be dropped. Of these kinds, the memory is complete only since
// these positions; 0 is the position of this event.
type MemoryTrimmed struct {
	Handle string                `json:"-"`
	Since  map[MemoryKind]uint64 `json:"since"`
	Kept
}

func (e MemoryTrimmed) validate() error { return ValidHandle(e.Handle) }

// NoteKept: the seat keeps one fact. Its key is made from the text, so the same words are one row.
type NoteKept struct {
	RowBody
	Text  string    `json:"text"`
	Until time.Time `json:"until,omitzero"` // when it expires; zero for never
	About []string  `json:"about,omitempty"`
	// First and FirstAt are the position and time of the note's first version, if it has only been
	// repeated since. They answer questions about the past once that version is gone from the log.
	First   uint64    `json:"first,omitempty"`
	FirstAt time.Time `json:"first_at,omitzero"`
}

func (e NoteKept) validate() error {
	return errors.Join(e.wholeScoped(KindNote, e.Text), characters("text", e.Text, MaxNote))
}

// EpisodeRecorded: a turn is remembered, or several in a summary.
type EpisodeRecorded struct {
	RowBody
	Asked        string      `json:"asked,omitempty"`
	Answered     string      `json:"answered,omitempty"`
	Account      string      `json:"account,omitempty"` // what was done, in the agent's words
	People       []string    `json:"people,omitempty"`  // who asked
	Tools        []string    `json:"tools,omitempty"`
	Skills       []string    `json:"skills,omitempty"`
	Outcome      TurnOutcome `json:"outcome"`
	Why          string      `json:"why,omitempty"` // of a turn that failed
	Conversation string      `json:"conversation,omitempty"`
	Began        time.Time   `json:"began,omitzero"`
	Ended        time.Time   `json:"ended,omitzero"`
	EventIDs     []string    `json:"event_ids,omitempty"`
	Shown        []RowID     `json:"shown,omitempty"` // the rows that the turn began with
	// Knew is the position up to which the seat's memory was known when the turn began.
	Knew uint64 `json:"knew,omitempty"`
	// Summary is set when the row stands for several episodes.
	Summary *EpisodeSummary `json:"summary,omitempty"`
	// Calls are those that reached outside, of all attempts at the work.
	Calls []CallDone `json:"calls,omitempty"`
	// Chains are those of the turn's mail. They let an erasure follow a customer's work to colleagues.
	Chains []string `json:"chains,omitempty"`
	// ReplyTo and ReplyFor are those of the turn's baggage. They let a person write to the customer later.
	ReplyTo  string `json:"reply_to,omitempty"`
	ReplyFor string `json:"reply_for,omitempty"`
}

// EpisodeSummary counts the turns that a summary stands for. Origin.From lists the episodes, its
// members: from this event on they count no more, whether their rows are still there or not.
type EpisodeSummary struct {
	Turns    int                 `json:"turns"`
	Outcomes map[TurnOutcome]int `json:"outcomes"`
	// Contacts are the turns by person. Those of many people who wrote least are together under "".
	Contacts map[string]int       `json:"contacts,omitempty"`
	Met      map[string]time.Time `json:"met,omitempty"`   // when each of them wrote last
	Terms    map[string]int       `json:"terms,omitempty"` // turns by frequent word
	Members  string               `json:"members"`         // digest of the members' ids: the summary's key
}

// Turns is how many turns the row stands for.
func (e EpisodeRecorded) Turns() int {
	if e.Summary != nil {
		return e.Summary.Turns
	}
	return 1
}

// Work is what the episode's key is made from: the work, else the one run.
func (e EpisodeRecorded) Work() string {
	switch {
	case e.Summary != nil:
		return "summary/" + e.Summary.Members
	case e.Origin.WorkKey != "":
		return e.Origin.WorkKey
	default:
		return e.Origin.Run
	}
}

func (e EpisodeRecorded) validate() error {
	return errors.Join(e.whole(KindEpisode, e.Work()), present("outcome", string(e.Outcome)))
}

// PersonLearned: what the seat knows of somebody changed.
type PersonLearned struct {
	RowBody
	Person string      `json:"person"` // a handle of the company, or platform:id
	Name   string      `json:"name,omitempty"`
	Known  []KnownFact `json:"known,omitempty"` // the oldest first
	// Refused has the RowKey of each fact that people had the seat forget.
	Refused []string `json:"refused,omitempty"`
}

// KnownFact is one thing that is known of a person.
type KnownFact struct {
	Text   string    `json:"text"`
	At     time.Time `json:"at"`
	Origin Origin    `json:"origin"`
}

func (e PersonLearned) validate() error {
	errs := []error{e.wholeScoped(KindPerson, e.Person)}
	for _, k := range e.Known {
		errs = append(errs, characters("known", k.Text, MaxNote), k.Origin.validate())
	}
	return errors.Join(errs...)
}

// SkillState says whether a skill is offered.
type SkillState string

// States of a skill.
const (
	SkillActive   SkillState = "active"
	SkillStale    SkillState = "stale"    // unused for a while, still offered
	SkillArchived SkillState = "archived" // no longer offered
)

// SkillLearned: the seat has a new or refined way to do something, or the skill's state changed.
type SkillLearned struct {
	RowBody
	Name    string     `json:"name"`
	Summary string     `json:"summary,omitempty"`
	Body    string     `json:"body"`
	Tools   []string   `json:"tools,omitempty"`
	State   SkillState `json:"state"`
	Pinned  bool       `json:"pinned,omitempty"` // a person pinned it: it is never archived
	Why     string     `json:"why,omitempty"`    // of the last change
}

func (e SkillLearned) validate() error {
	return errors.Join(e.wholeScoped(KindSkill, e.Name), characters("body", e.Body, MaxSkillBody), present("state", string(e.State)))
}

// SeatIntroduced: the agent was told its place in the company.
type SeatIntroduced struct {
	RowBody
	Place string `json:"place"` // digest of what it was told; another place is told anew
}

func (e SeatIntroduced) validate() error { return e.whole(KindOnboarding, string(KindOnboarding)) }

// RowsUsed: how often rows were recalled, for the whole seat.
type RowsUsed struct {
	RowBody
	Rows map[RowID]RowUse `json:"rows"`
}

// RowUse says how often a row was recalled, and when last.
type RowUse struct {
	Times int       `json:"times"`
	Last  time.Time `json:"last"`
}

func (e RowsUsed) validate() error { return e.whole(KindUse, string(KindUse)) }

// VectorsKept: what some rows mean, as vectors of one model. A pack has few of them, so that a new
// one costs little.
type VectorsKept struct {
	RowBody
	Pack string `json:"pack"`
	EmbeddingModel
	Vectors map[RowID]RowVector `json:"vectors"`
}

// EmbeddingModel makes vectors. Those of two models, or of two widths, cannot be compared.
type EmbeddingModel struct {
	Model string `json:"model"`
	Width int    `json:"width"`
	// Since is when the process began that uses the model. Of two models, the one of the later
	// process counts.
	Since time.Time `json:"since,omitzero"`
}

// RowVector is the vector of one version of a row.
type RowVector struct {
	Of     uint64 `json:"of"`     // position of that version
	Values []byte `json:"values"` // one signed byte a dimension
}

func (e VectorsKept) validate() error {
	errs := []error{e.whole(KindVector, e.Pack), present("model", e.Model)}
	for id, v := range e.Vectors {
		if len(v.Values) != e.Width {
			errs = append(errs, fmt.Errorf("the vector of %s has %d dimensions, not %d", id, len(v.Values), e.Width))
		}
	}
	return errors.Join(errs...)
}

// RowForgotten: a row is gone for good. The event has the row's own subject, so a late write of
// the same row is refused.
type RowForgotten struct {
	RowBody
	Kind MemoryKind `json:"-"`
	By   string     `json:"by,omitempty"` // the person who forgot it; "" when the agent did
	Why  string     `json:"why"`
	// First is when the row was written, if it had one version. That is erased, and before it the seat
	// knew nothing of what it said.
	First   time.Time `json:"first,omitzero"`
	Refused []string  `json:"refused,omitempty"` // see PersonLearned
	// Undone has the RowKey of each fact about a person that the agent itself forgot. The agent may learn these facts
	// again, unless a person forgets the row, too.
	Undone []string `json:"undone,omitempty"`
	// Calls are the records of calls that the turn made. They go with it.
	Calls []RowID `json:"calls,omitempty"`
}

// Rows lists the row, and those that are forgotten with it.
func (e RowForgotten) Rows() []RowID {
	return slices.Concat([]RowID{IDOf(e)}, e.Origin.From, e.Calls)
}

func (e RowForgotten) validate() error {
	err := errors.Join(ValidHandle(e.Handle), e.Origin.validate(), present("why", e.Why))
	if _, _, ok := RowID(string(e.Kind) + "-" + e.Key).Split(); !ok {
		err = errors.Join(err, fmt.Errorf("%s-%s is not the id of a row", e.Kind, e.Key))
	}
	return err
}
