// Package records has the pure rules of the estate: what may be asked, what a write does to a record, and the
// catalog that a copy folds the records into.
package records

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Limits of records and requests. Sizes are in bytes.
const (
	MaxText      = 64 << 10 // of a page, or of a task with its notes
	MaxFile      = 16 << 20
	MaxLimit     = 100
	DefaultLimit = 20

	maxTitle        = 200
	maxPath         = 200
	maxLabels       = 16
	maxNeeds        = 32
	maxQuery        = 1000
	lastPriority    = 3
	defaultPriority = 2
)

// States of a task.
const (
	Open    = "open"
	Doing   = "doing"
	Done    = "done"
	Dropped = "dropped"
)

// Method names what a request does.
type Method string

// Reads.
const (
	Get        Method = "get"
	ListTasks  Method = "list-tasks"
	ListPaths  Method = "list-paths"
	Search     Method = "search"
	Passages   Method = "passages"   // the parts of pages that match a turn's mail
	Candidates Method = "candidates" // the tasks that a claim without an id may take
	Chores     Method = "chores"     // what maintenance has to do
)

// Writes.
const (
	Add    Method = "add"
	Update Method = "update"
	Claim  Method = "claim"
	Put    Method = "put"
	Delete Method = "delete"
	Notify Method = "notify" // sends the wake-up or reminder that is due
)

// Writes reports whether the method may change a record.
func (m Method) Writes() bool {
	return slices.Contains([]Method{Add, Update, Claim, Put, Delete, Notify}, m)
}

// LongText is base64 in JSON. Escaping could make it six times as long, and too large for the bus.
type LongText string

// MarshalText implements encoding.TextMarshaler.
func (t LongText) MarshalText() ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, []byte(t)), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *LongText) UnmarshalText(encoded []byte) error {
	text, err := base64.StdEncoding.AppendDecode(nil, encoded)
	*t = LongText(text)
	return err
}

// Request is one call to the estate. It travels between nodes, so fields may be added but never changed.
// A nil field was not given.
type Request struct {
	Method  Method `json:"method"`
	Kind    string `json:"kind,omitempty"`
	ID      string `json:"id,omitempty"` // or path
	Version int    `json:"version,omitempty"`

	By     string `json:"by,omitempty"`
	Op     string `json:"op,omitempty"` // from OpID
	Reason string `json:"reason,omitempty"`
	DryRun bool   `json:"dry_run,omitempty"`

	Title    *string   `json:"title,omitempty"`
	Text     *LongText `json:"text,omitempty"`
	Note     *LongText `json:"note,omitempty"`
	State    string    `json:"state,omitempty"`
	Owner    *string   `json:"owner,omitempty"` // of a claim: the claimant
	Priority *int      `json:"priority,omitempty"`
	Labels   []string  `json:"labels,omitzero"`
	Needs    []string  `json:"needs,omitempty"`
	// Picked marks a claim whose task the router chose. It must not end up with a task that another call claimed.
	Picked bool `json:"picked,omitempty"`
	// Baggage is for the wake-up of a new owner. It is nil unless a turn assigns the task.
	Baggage *events.Baggage `json:"baggage,omitempty"`

	Object string `json:"object,omitempty"`
	Size   int64  `json:"size,omitempty"`
	SHA256 string `json:"sha256,omitempty"`

	// Synced marks the writes of a sync, whose pages have an Origin. Within limits a read to some prefixes, as
	// Role.Documents does. They are used from feature level 4, at which every copy knows them.
	Origin Origin   `json:"origin,omitzero"`
	Synced bool     `json:"synced,omitempty"`
	Within []string `json:"within,omitempty"`

	// Earlier has the turns before the mail that passages are chosen for, the oldest first. It is never stored.
	Earlier []Exchange `json:"earlier,omitempty"`

	Label  string `json:"label,omitempty"`
	Ready  *bool  `json:"ready,omitempty"`
	Prefix string `json:"prefix,omitempty"`
	Query  string `json:"query,omitempty"`
	Limit  *int   `json:"limit,omitempty"`
	After  string `json:"after,omitempty"`
}

// BySeat returns the author name of a seat's agent.
func BySeat(handle string) string { return "seat:" + handle }

// ByPerson returns the author name of a person.
func ByPerson(name string) string { return "person:" + name }

// OpID returns the id of the operation that these parts identify.
func OpID(parts ...string) string { return events.DigestAll(parts...)[:32] }

// Key returns the key of the record that the request is about.
func (q Request) Key() Key {
	if q.Method == Add {
		return Key{events.EstateTask, "t-" + q.Op[:16]}
	}
	return Key{q.Kind, q.ID}
}

// PageSize returns how many items a list or search may return.
func (q Request) PageSize() int { return valueOr(q.Limit, DefaultLimit) }

func valueOr[T any](given *T, otherwise T) T {
	if given != nil {
		return *given
	}
	return otherwise
}

// editsContent reports whether an update changes more than state, owner and notes.
func (q Request) editsContent() bool {
	return q.Title != nil || q.Text != nil || q.Priority != nil || q.Labels != nil
}

// edits reports whether an update does more than add a note.
func (q Request) edits() bool { return q.editsContent() || q.State != "" || q.Owner != nil }

// Assignee returns the seat for which the request leaves a task open, or "".
func (q Request) Assignee() string {
	if q.Method == Add || q.Method == Update && (q.State == "" || q.State == Open) {
		return valueOr(q.Owner, "")
	}
	return ""
}

// Invalid returns the refusal of a bad argument.
func Invalid(argument, format string, args ...any) error {
	return errcode.New(errcode.BadArguments, argument+": "+format, args...)
}

// ErrFileTooLarge refuses a file of more than MaxFile bytes.
var ErrFileTooLarge = Invalid("file", "is larger than the limit of %d bytes (16 MiB)", MaxFile)

var (
	taskID    = lazy.Regexp(`^t-[0-9a-f]{16}$`)
	pathChars = lazy.Regexp(`^[A-Za-z0-9._/-]*$`)
)

// Validate refuses a request that is wrong whatever the estate holds.
func (q Request) Validate() error {
	return cmp.Or(q.validateTarget(), q.validateTask(), q.validateQuery(), q.validateOrigin(), ValidateText("text", q.Text), ValidateText("note", q.Note))
}

func (q Request) validateTarget() error {
	named := q.Method == Get || q.Method.Writes() && q.Method != Add && (q.Method != Claim || q.ID != "")
	switch {
	case (named || q.Kind != "") && !slices.Contains([]string{events.EstateTask, events.EstatePage, events.EstateFile}, q.Kind):
		return Invalid("kind", "%.40q is not task, page or file", q.Kind)
	case q.Version < 0:
		return Invalid("version", "versions count from 1")
	case q.Method.Writes() && q.Method != Notify && len(q.Op) != len(OpID()):
		return Invalid("op", "a write needs an operation id")
	case q.Size > MaxFile:
		return ErrFileTooLarge
	case q.Method == Put && q.Kind == events.EstatePage && q.Text == nil:
		return Invalid("text", "is required")
	case !named:
		return nil
	case q.Kind == events.EstateTask:
		return validateTaskID("id", q.ID)
	}
	return ValidatePath(q.ID)
}

func validateTaskID(argument, id string) error {
	if !taskID.MatchString(id) {
		return Invalid(argument, "%.40q is not a task id, which is t- and 16 hex digits", id)
	}
	return nil
}

// ValidatePath refuses what cannot name a page or file.
func ValidatePath(path string) error {
	switch {
	case len(path) > maxPath:
		return Invalid("path", "has %d bytes, and the limit is %d", len(path), maxPath)
	case !pathChars.MatchString(path):
		return Invalid("path", "%q has characters other than A-Z, a-z, 0-9, '.', '_', '-' and '/'", path)
	case slices.ContainsFunc(strings.Split(path, "/"), func(s string) bool { return s == "" || s == "." || s == ".." }):
		return Invalid("path", "%q has an empty, . or .. segment; write one such as docs/plan.md", path)
	}
	return nil
}

// ValidateText refuses a text that is too long or not UTF-8.
func ValidateText(argument string, text *LongText) error {
	switch s := string(valueOr(text, "")); {
	case len(s) > MaxText:
		return Invalid(argument, "is longer than the limit of %d bytes (64 KiB); split it, or store it as a file", MaxText)
	case !utf8.ValidString(s):
		return Invalid(argument, "is not UTF-8; convert it, or store it as a file")
	}
	return nil
}

func validateName(argument, name string) error {
	if events.ValidHandle(name) != nil {
		return Invalid(argument, "%.70q must be 1 to 63 of a-z, 0-9, '_' and '-', starting with a letter or digit", name)
	}
	return nil
}

func validTitle(title string) bool {
	breaks := func(r rune) bool { return r != '\t' && unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) }
	return strings.TrimSpace(title) != "" && len(title) <= maxTitle && utf8.ValidString(title) && !strings.ContainsFunc(title, breaks)
}

func (q Request) validateTask() (err error) {
	switch priority := valueOr(q.Priority, defaultPriority); {
	case (q.Title != nil || q.Method == Add) && !validTitle(valueOr(q.Title, "")):
		return Invalid("title", "must be one line of UTF-8, 1 to %d bytes", maxTitle)
	case priority < 0 || priority > lastPriority:
		return Invalid("priority", "%d is not between 0 (first) and %d (last)", priority, lastPriority)
	case len(q.Labels) > maxLabels:
		return Invalid("labels", "there are %d, and the limit is %d", len(q.Labels), maxLabels)
	case len(q.Needs) > maxNeeds:
		return Invalid("needs", "there are %d, and the limit is %d", len(q.Needs), maxNeeds)
	case !slices.Contains([]string{"", Open, Doing, Done, Dropped}, q.State):
		return Invalid("state", "%.40q is not open, doing, done or dropped", q.State)
	case q.Note != nil && strings.TrimSpace(string(*q.Note)) == "":
		return Invalid("note", "is empty")
	case q.Method == Update && q.State == Doing:
		return Invalid("state", "cannot be set to doing; claim the task instead")
	case q.Method == Update && q.Text != nil && q.Version == 0:
		return Invalid("version", "is required to change the text; pass the version that you read")
	case q.Method == Update && !q.edits() && q.Note == nil:
		return Invalid("arguments", "nothing to change; give a state, owner, priority, labels, title, text or note")
	}
	if owner := valueOr(q.Owner, ""); owner != "" || q.Method == Claim || q.Method == Candidates {
		err = validateName("owner", owner)
	}
	for _, label := range q.Labels {
		err = cmp.Or(err, validateName("labels", label))
	}
	for _, id := range q.Needs {
		err = cmp.Or(err, validateTaskID("needs", id))
	}
	return err
}

func (q Request) validateQuery() error {
	switch _, ok := parseCursor(q.Method, q.After); {
	case q.PageSize() < 1 || q.PageSize() > MaxLimit:
		return Invalid("limit", "%d is not between 1 and %d", q.PageSize(), MaxLimit)
	case q.Method == Search && (strings.TrimSpace(q.Query) == "" || len(q.Query) > maxQuery || !utf8.ValidString(q.Query)):
		return Invalid("query", "must be 1 to %d bytes of UTF-8", maxQuery)
	case len(q.Query) > MaxMailQuery:
		return Invalid("query", "has %d bytes, and the limit is %d", len(q.Query), MaxMailQuery)
	case len(q.Prefix) > maxPath || !pathChars.MatchString(q.Prefix):
		return Invalid("prefix", "must be at most %d of A-Z, a-z, 0-9, '.', '_', '-' and '/'", maxPath)
	case !ok:
		return Invalid("after", "is not a cursor of this list; pass the value of next")
	case q.Label != "":
		return validateName("label", q.Label)
	}
	return nil
}

// Act says who asks for an administrative change, and why.
type Act struct {
	Actor  string `json:"actor"`
	Reason string `json:"reason"`
	DryRun bool   `json:"dry_run,omitempty"`
}
