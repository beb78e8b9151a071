package events

import (
	"errors"
	"fmt"
	"time"
)

// Streams of the estate, the company's shared records. They exist from feature level 2.
const (
	StreamEstate  Stream = "ESTATE"
	StreamVectors Stream = "VECTORS"
)

const (
	atRecord       = "estate.{Kind}.{digest}"
	atRecordVector = "vectors.{Kind}.{digest}"
	atAnchor       = "fleet.estate.anchor"
	atCollection   = "fleet.estate.objects"
)

// Kinds of estate records.
const (
	EstateTask = "task"
	EstatePage = "page"
	EstateFile = "file"
	EstateNode = "node" // a node that keeps a copy
)

// EstateRecord is one version of a record. It carries the whole record, so the newest events of ESTATE are a snapshot.
type EstateRecord struct {
	Kind       string    `json:"-"`
	ID         string    `json:"id"` // or path
	Generation uint64    `json:"generation"`
	Version    int       `json:"version"`
	By         string    `json:"by"`
	At         time.Time `json:"at"`
	Deleted    bool      `json:"deleted,omitempty"`
	// CreateOp and Ops are the operations that created the record and that last changed it. Repeating one does nothing.
	CreateOp string   `json:"create_op,omitempty"`
	Ops      []string `json:"ops,omitempty"`

	Text    string     `json:"text,omitempty"` // of a task or page
	Task    TaskFields `json:"task,omitzero"`
	Object  string     `json:"object,omitempty"` // where a file's bytes are
	Size    int64      `json:"size,omitempty"`
	SHA256  string     `json:"sha256,omitempty"`
	Evicted bool       `json:"evicted,omitempty"` // of a node
	// Origin is set if a sync has made the page, which needs feature level 4. It stays when somebody edits the page.
	Origin PageOrigin `json:"origin,omitzero"`
	Kept
}

// PageOrigin says from which document a page comes.
type PageOrigin struct {
	To       string `json:"to"`       // the prefix of the sync
	Document string `json:"document"` // its path within the folder
	Digest   string `json:"digest"`   // of the text that the sync wrote
	Stamp    string `json:"stamp"`    // by which the next sync knows that the document is unchanged
}

// TaskFields is the part of a record that only tasks have.
type TaskFields struct {
	Title    string     `json:"title"`
	State    string     `json:"state"`
	Owner    string     `json:"owner,omitempty"`
	Priority int        `json:"priority"`
	Labels   []string   `json:"labels,omitempty"`
	Needs    []string   `json:"needs,omitempty"`
	Notes    []TaskNote `json:"notes,omitempty"`
	Order    uint64     `json:"order"` // sorts tasks by creation without a clock
	ClaimOp  string     `json:"claim_op,omitempty"`
	// Assigned is the version that set Owner. Told and Reminded are the versions about which mail was last sent.
	Assigned int `json:"assigned,omitempty"`
	Told     int `json:"told,omitempty"`
	Reminded int `json:"reminded,omitempty"`
	// Baggage is for the wake-up, which may be sent long after the turn that assigned the task.
	Baggage *Baggage `json:"baggage,omitempty"`
}

// TaskNote is a comment on a task.
type TaskNote struct {
	By   string    `json:"by"`
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

func (e EstateRecord) digest() string { return recordToken(e.Kind, e.ID) }

func (e EstateRecord) validate() error {
	if e.Version < 1 {
		return fmt.Errorf("version %d is not positive", e.Version)
	}
	return errors.Join(present("id", e.ID), positive("generation", e.Generation))
}

func recordToken(kind, id string) string {
	if kind == EstatePage || kind == EstateFile || !validToken(id) {
		return Digest(id)
	}
	return id
}

// RecordEmbedded is the vector of a task or page.
type RecordEmbedded struct {
	Kind   string `json:"-"`
	ID     string `json:"id"`
	Digest string `json:"digest"` // of the text that was embedded
	Model  string `json:"model"`
	Width  int    `json:"width"`
	Values []byte `json:"values"`
	Kept
}

func (e RecordEmbedded) digest() string { return recordToken(e.Kind, e.ID) }

func (e RecordEmbedded) validate() error {
	if e.Width != len(e.Values) {
		return fmt.Errorf("%d values for a width of %d", len(e.Values), e.Width)
	}
	return errors.Join(present("id", e.ID), present("digest", e.Digest))
}

// EstateAnchored identifies the ESTATE stream that copies must follow, and publishes its retention floor. It is kept
// in FLEET, so that it survives the loss of that stream.
type EstateAnchored struct {
	Generation uint64 `json:"generation"`
	CreatedAt  string `json:"created_at"` // of ESTATE
	MarkerSeq  uint64 `json:"marker_seq,omitempty"`
	MarkerID   string `json:"marker_id,omitempty"` // the event id of a marker that ESTATE must have

	Head  uint64 `json:"head,omitempty"`  // of ESTATE when the generation began
	From  string `json:"from,omitempty"`  // the node whose rows replace the events up to Head; "" if those stay
	Open  bool   `json:"open,omitempty"`  // its rows are still being appended
	Count int    `json:"count,omitempty"` // of those rows

	Floor  uint64    `json:"floor,omitempty"` // versions replaced up to here may be purged
	HeldBy string    `json:"held_by,omitempty"`
	Node   string    `json:"node,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	Kept
}

// Includes reports whether the record at a position belongs to the generation.
func (e EstateAnchored) Includes(r EstateRecord, position uint64) bool {
	return r.Generation == e.Generation || e.From == "" && position <= e.Head
}

func (e EstateAnchored) validate() error {
	return errors.Join(positive("generation", e.Generation), present("created_at", e.CreatedAt))
}

// ObjectsCollected records a pass of the object collector.
type ObjectsCollected struct {
	Pass    uint64 `json:"pass"`
	Deleted int    `json:"deleted,omitempty"`
	Missing int    `json:"missing,omitempty"` // files whose bytes are lost
	Kept
}

func (e ObjectsCollected) validate() error { return positive("pass", e.Pass) }

// EstateRecord is the subject of one record.
func (s Subjects) EstateRecord(kind, id string) string {
	return s.at(atRecord, kind, recordToken(kind, id))
}

// EstateRecords covers the records of one kind, or of all for "*".
func (s Subjects) EstateRecords(kind string) string { return s.at(atRecord, kind, "*") }

// Estate covers all of ESTATE, including its markers.
func (s Subjects) Estate() string { return s.at("estate.>") }

// RecordVector is the subject of a record's vector.
func (s Subjects) RecordVector(kind, id string) string {
	return s.at(atRecordVector, kind, recordToken(kind, id))
}

// RecordVectors covers the vectors of all records.
func (s Subjects) RecordVectors() string { return s.at(atRecordVector, "*", "*") }

// EstateAnchor is the subject of EstateAnchored.
func (s Subjects) EstateAnchor() string { return s.at(atAnchor) }

// ObjectCollections is the subject of ObjectsCollected.
func (s Subjects) ObjectCollections() string { return s.at(atCollection) }
