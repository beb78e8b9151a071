package records

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Result answers a Request. Like it, it travels between nodes.
type Result struct {
	Task     *Task       `json:"task,omitempty"`
	Page     *Page       `json:"page,omitempty"`
	File     *File       `json:"file,omitempty"`
	Object   string      `json:"object,omitempty"`   // that has File's bytes
	Assigned int         `json:"assigned,omitempty"` // the version that gave Task its owner; 0 if that is not known
	Tasks    []*Task     `json:"tasks,omitzero"`
	Paths    []*Path     `json:"paths,omitzero"`
	Cursors  []string    `json:"cursors,omitempty"` // one for each of Tasks or Paths
	Next     *string     `json:"next,omitempty"`
	Hits     []SearchHit `json:"hits,omitzero"`
	Semantic bool        `json:"semantic,omitempty"`
	Passages []Passage   `json:"passages,omitempty"`

	Candidates [][]string  `json:"candidates,omitempty"` // the claimant's own tasks, then nobody's
	Chores     []Request   `json:"chores,omitempty"`
	Tombstones []Tombstone `json:"tombstones,omitempty"`

	Generation uint64 `json:"generation"`
	Position   uint64 `json:"position"`      // of the write, or of the copy that was read
	Lag        *int64 `json:"lag,omitempty"` // events that the copy lacks; nil if the leader did not answer
}

// Stamp says who wrote a version, and when.
type Stamp struct {
	Version int       `json:"version"`
	By      string    `json:"by"`
	At      time.Time `json:"at"`
	Lag     *int64    `json:"lag,omitempty"` // set only for GraphQL, where a record is the whole answer
}

// Task is a task as callers see it. Lists omit Text and Notes.
type Task struct {
	ID       string            `json:"id"`
	Title    string            `json:"title"`
	Text     *string           `json:"text,omitempty"`
	State    string            `json:"state"`
	Owner    *string           `json:"owner"`
	Priority int               `json:"priority"`
	Labels   []string          `json:"labels"`
	Needs    []string          `json:"needs"`
	Ready    bool              `json:"ready"`
	Notes    []events.TaskNote `json:"notes,omitzero"`
	Stamp
}

// Page is a page as callers see it.
type Page struct {
	Path string `json:"path"`
	Text string `json:"text"`
	Stamp
	Document *string `json:"document,omitempty"` // from which a sync has made it
}

// File describes a file.
type File struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Stamp
}

// Path is a page or file in a list.
type Path struct {
	Kind    string `json:"kind"`
	Path    string `json:"path"`
	Version int    `json:"version"`

	Digest *string `json:"digest,omitempty"` // of a page's text
	Origin *Origin `json:"origin,omitempty"`
}

// SearchHit is a record that a search found.
type SearchHit struct {
	Kind    string `json:"kind"`
	ID      string `json:"id"`
	Excerpt string `json:"excerpt"`
	By      string `json:"by"`
}

// Tombstone is the event that deleted a record.
type Tombstone struct {
	Key
	Position uint64 `json:"position"`
}

// Overview is the state of the estate. A nil figure is unknown.
type Overview struct {
	Generation                                 uint64
	Records, Bytes, Unembedded, ObjectsMissing *int64
	Nodes                                      []CopyStatus
}

// CopyStatus is what a node says about its copy.
type CopyStatus struct {
	Node       string `json:"node"`
	State      string `json:"state"` // a projections.CopyState
	Reason     string `json:"reason,omitempty"`
	Generation uint64 `json:"generation"` // 0 if there is no copy, and so no Position
	Position   uint64 `json:"position"`
	Lag        *int64 `json:"lag,omitempty"`
	Complete   bool   `json:"complete"`
	Records    int64  `json:"records"`
	Bytes      int64  `json:"bytes"`
	Unembedded int64  `json:"unembedded"`
}

// Show returns the result that carries a whole record. unblocked says that a task's needs are closed.
func Show(r Record, unblocked bool) (res Result) {
	switch {
	case r.Deleted:
	case r.Kind == events.EstateTask:
		res.Task, res.Assigned = summary(r, unblocked), r.Task.Assigned
		res.Task.Text, res.Task.Notes = &r.Text, append([]events.TaskNote{}, r.Task.Notes...)
	case r.Kind == events.EstatePage:
		res.Page = &Page{Path: r.ID, Text: r.Text, Stamp: stampOf(r)}
		if r.Origin.Document != "" {
			res.Page.Document = &r.Origin.Document
		}
	case r.Kind == events.EstateFile:
		res.File, res.Object = &File{r.ID, r.Size, r.SHA256, stampOf(r)}, r.Object
	}
	return res
}

func stampOf(r Record) Stamp { return Stamp{Version: r.Version, By: r.By, At: r.At} }

func summary(r Record, unblocked bool) *Task {
	t := r.Task
	out := &Task{
		ID: r.ID, Title: t.Title, State: t.State, Priority: t.Priority, Ready: unblocked && t.State == Open,
		Labels: append([]string{}, t.Labels...), Needs: append([]string{}, t.Needs...), Stamp: stampOf(r),
	}
	if t.Owner != "" {
		out.Owner = &t.Owner
	}
	return out
}

// Document returns a result as tools and the command line print it.
func (r Result) Document(m Method) map[string]any {
	var doc map[string]any
	switch {
	case m == ListTasks:
		doc = map[string]any{"tasks": r.Tasks, "next": r.Next}
	case m == ListPaths:
		paths := make([]Path, len(r.Paths))
		for i, p := range r.Paths { // the rest is for a sync, and would cost a model tokens
			paths[i] = Path{Kind: p.Kind, Path: p.Path, Version: p.Version}
		}
		doc = map[string]any{"paths": paths, "next": r.Next}
	case m == Search:
		doc = map[string]any{"hits": r.Hits, "semantic": r.Semantic}
	case r.Page != nil:
		doc = map[string]any{"page": r.Page}
	case r.File != nil:
		doc = map[string]any{"file": r.File}
	default:
		doc = map[string]any{"task": r.Task}
	}
	if !m.Writes() {
		doc["lag"] = r.Lag
	}
	return doc
}

// FileDocument is Document for a file with its content.
func (r Result) FileDocument(content []byte, text bool) map[string]any {
	doc := r.Document(Get)
	if doc["next"] = nil; text {
		doc["text"] = string(content)
	} else {
		doc["base64"] = append([]byte{}, content...)
	}
	return doc
}
