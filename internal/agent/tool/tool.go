// Package tool defines what an agent can call while it works on a turn. Every kind of runner offers
// the same list: each package that has tools returns rows of it, and package node joins them.
package tool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// The calls of programs that are no tools of the seat.
const (
	NameListTools = "list_tools" // asks for the seat's tools
	NameCharge    = "charge"     // reports what the program has spent
	NameStep      = "step"       // records a value of the program's own, or asks for the one on record
)

// Tool is one thing that an agent can call.
type Tool struct {
	Name string
	Does string // what it does, for the agent
	Args any    // JSON schema of its arguments; replace it to change it, since turns share it
	// Outside: a call may have effects beyond this turn that a re-run would repeat, the
	// open-world annotation of rule B2. A tool without it proves nothing.
	Outside bool
	// Journaled: calls are recorded as those of an Outside tool are, but a turn that breaks after one runs again.
	Journaled bool
	// Here: the effects stay on the machine, so they are not there for a re-run on another one.
	Here bool
	// Once: the same call again has no second effect, also by a re-run with the same Scope.
	Once bool
	// Hints are the annotations of a tool of an MCP server, as the server wrote them; nil for ours. The
	// results of such a tool are as the server wrote them, too: {"content": […], …}.
	Hints json.RawMessage
	// Title is the display name that an MCP server gave the tool, if any.
	Title string
	// Instructions are those of the tool's MCP server, and apply to all of its tools.
	Instructions string
	// Resources marks the tool that lists and reads the resources of an MCP server.
	Resources bool
	// Timeout is how long the tool's MCP server may take for a call; 0 for one of ours.
	Timeout time.Duration

	suspends func(args json.RawMessage) bool // see Suspending
	call     func(ctx context.Context, c Call, raw json.RawMessage) (any, error)
}

// UnheardError is the error of a call that was made, or may have been, and whose result did not arrive. Any other
// error comes from the tool itself, or means that the call was not made.
type UnheardError struct{ Err error }

func (e *UnheardError) Error() string { return e.Err.Error() }

func (e *UnheardError) Unwrap() error { return e.Err }

// Run is the one run of a turn that calls.
type Run struct {
	ID      string // names this run, not the work
	Seat    string
	Epoch   uint64
	WorkKey string            // "" when the trigger is not in the ledger
	From    []string          // who sent the mail that the turn is about
	Names   map[string]string // of the senders, where they are known
	Outside bool              // some of them are strangers to the company
	// Conversation is the one that the turn's mail belongs to, "" for none.
	Conversation string
	Questions    events.Questions // that the turn answers
	Baggage      events.Baggage   // of the turn
}

// Call is one call of a tool.
type Call struct {
	Run
	// Key names the call among those of the run, by its arguments and how often they came before. A re-run
	// that makes the same calls in another order, or others between them, has the same keys.
	Key string
}

// Scope makes ids that a run derives its own: the same in every run of the same work, and
// different for all other work (W1, W2).
func (r Run) Scope() string {
	if r.WorkKey == "" {
		return events.DigestAll("run", r.Seat, r.ID)
	}
	return events.DigestAll("work", r.Seat, r.WorkKey)
}

// free is the schema of a value that may be any JSON.
var free = &jsonschema.ForOptions{TypeSchemas: map[reflect.Type]*jsonschema.Schema{reflect.TypeFor[json.RawMessage](): {}}}

// schemas keeps the schemas by type: each turn has its tools made anew.
var schemas sync.Map

func schemaOf[A any](tool string) *jsonschema.Schema {
	of := reflect.TypeFor[A]()
	if schema, made := schemas.Load(of); made {
		return schema.(*jsonschema.Schema)
	}
	schema, err := jsonschema.For[A](free)
	if err != nil {
		panic(fmt.Sprintf("tool %s: %v", tool, err)) // a mistake in A
	}
	schemas.Store(of, schema)
	return schema
}

// New returns a tool that reads its arguments into A. A's `jsonschema` tags describe them; fields
// with omitempty are optional.
func New[A any](name, does string, outside bool, call func(ctx context.Context, c Call, args A) (any, error)) Tool {
	schema := schemaOf[A](name)
	return Tool{Name: name, Does: does, Args: schema, Outside: outside, call: func(ctx context.Context, c Call, raw json.RawMessage) (any, error) {
		var args A
		if err := read(raw, &args); err != nil {
			return nil, Refuse(name, "%w", err)
		}
		return call(ctx, c, args)
	}}
}

// OfServer returns t with what does its calls: a tool of an MCP server, which reads its arguments itself.
func OfServer(t Tool, call func(ctx context.Context, args json.RawMessage) (json.RawMessage, error)) Tool {
	t.call = func(ctx context.Context, _ Call, raw json.RawMessage) (any, error) { return call(ctx, raw) }
	return t
}

// Acts reports whether a call of a server's tool may have effects outside, by the tool's annotations: it may unless
// they say that it only reads (B2).
func Acts(hints json.RawMessage) bool {
	var says struct {
		ReadOnly bool `json:"readOnlyHint"`
	}
	return json.Unmarshal(hints, &says) != nil || !says.ReadOnly
}

// Server returns the name of the MCP server whose tool it is, "" for one of ours.
func (t Tool) Server() string {
	if t.Hints == nil {
		return ""
	}
	server, _, _ := strings.Cut(t.Name, "__")
	return server
}

// Refuse says that a call did nothing, because it asked for something that cannot be done. The
// agent reads it.
func Refuse(tool, format string, args ...any) error {
	return errcode.New(errcode.BadArguments, "%s refused: %v", tool, fmt.Errorf(format, args...))
}

// read is strict: a misspelt argument must not silently mean its default.
func read(raw json.RawMessage, into any) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return misread(err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("args: more than one JSON value")
	}
	return nil
}

// misread says what is wrong with arguments in words of JSON: agents do not know our types.
func misread(err error) error {
	var other *json.UnmarshalTypeError
	var moment *time.ParseError
	switch {
	case errors.As(err, &other) && other.Field != "":
		wanted := map[reflect.Kind]string{reflect.Slice: "a list", reflect.String: "a string", reflect.Int: "a whole number", reflect.Float64: "a number", reflect.Struct: "an object", reflect.Bool: "true or false"}[other.Type.Kind()]
		got := cmp.Or(map[string]string{"array": "a list", "object": "an object"}[other.Value], "a "+other.Value)
		return fmt.Errorf("%s: this is %s; write %s", other.Field, got, cmp.Or(wanted, other.Type.String()))
	case errors.As(err, &moment):
		return fmt.Errorf("args: %q is not a time; write one such as 2026-03-01T09:00:00Z", moment.Value)
	}
	return fmt.Errorf("args: %w", err)
}
