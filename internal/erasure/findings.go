package erasure

import "time"

// Findings is what an erasure of a sender would find, for an export.
type Findings struct {
	Sender string  // as her mail names her, if any does
	Own    []Trace // hers alone
	Shared []Trace // with another customer; an export only counts these
	Mask   Mask    // hides what earlier erasures could not remove
}

// SummaryFile is the name of the Summary in an export's archive.
const SummaryFile = "summary.json"

// Summary says what an export has. The counts are by the places of package streams, as in the receipt of an erasure.
type Summary struct {
	Sender    string         `json:"sender"`
	Exported  time.Time      `json:"exported"`
	Written   map[string]int `json:"written"`
	Shared    map[string]int `json:"shared"`    // with another customer, and so not written
	Unwritten map[string]int `json:"unwritten"` // hers, but in no form that people can read
	Files     []ExportedFile `json:"files"`
}

// ExportedFile is a file that came with the sender's mail.
type ExportedFile struct {
	Path   string `json:"path"` // in the archive
	Seat   string `json:"seat"`
	Mail   string `json:"mail"`
	Bytes  int    `json:"bytes"`
	Digest string `json:"sha256"`
}
