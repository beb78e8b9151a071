package finder

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Sharing tells in which of the messages that a Search has found another customer has a share. Give it every message
// that the search gets. An export must never show one customer to another, so in doubt a message is shared: whoever is
// neither the sender nor a role of the company is another customer, and all that follows from shared work is shared.
type Sharing struct {
	key       Key
	subject   string
	inCompany func(handle string) bool

	seed   maphash.Seed
	named  map[Ref]bool    // messages that name another customer
	others map[uint64]bool // hashes of the links that another customer has a share in
}

// NewSharing begins to look for those who share work with a sender.
func NewSharing(key Key, sender string, inCompany func(handle string) bool) *Sharing {
	return &Sharing{
		key: key, subject: key.Digest(events.EraseSender, sender), inCompany: inCompany,
		seed: maphash.MakeSeed(), named: map[Ref]bool{}, others: map[uint64]bool{},
	}
}

// Add takes in a message.
func (s *Sharing) Add(t Trace) {
	if t.Seat == "" || !s.namesOther(t) {
		return
	}
	s.named[t.Ref] = true
	s.mark(t.spreads())
}

func (s *Sharing) namesOther(t Trace) bool {
	other := func(name string) bool {
		return name != "" && !s.inCompany(name) && s.key.Digest(events.EraseSender, name) != s.subject
	}
	scopeKind, scopeName, _ := strings.Cut(t.Scope, ":")
	switch {
	case slices.ContainsFunc(t.Senders, other), other(t.asker), scopeKind == string(events.EraseSender) && other(scopeName):
		return true
	case t.Place != streams.Memory:
		return false
	case t.about != "":
		return other(t.about)
	}
	return t.merged // a summary does not name all whose turns it counts
}

// spreads returns the links through which a share in a message passes on to others. A row of memory passes it on only
// through its turn: a summary of several customers' episodes does not make each of them shared.
func (t Trace) spreads() []link {
	all := t.mailAndChains()
	if t.Place == streams.Memory && len(all) == 0 {
		return nil
	}
	if t.Conversation != "" { // only a session follows from a whole conversation
		all = append(all, threadLink(t.Seat, t.Conversation))
	}
	for _, key := range t.work {
		all = append(all, workLink(t.key.work(t.Seat, key)))
	}
	return all
}

func (s *Sharing) mark(links []link) {
	for _, l := range links {
		s.others[maphash.String(s.seed, string(l))] = true
	}
}

func (s *Sharing) shared(t Trace) bool {
	marked := func(l link) bool { return s.others[maphash.String(s.seed, string(l))] }
	return s.named[t.Ref] || slices.ContainsFunc(slices.Concat(t.mailAndChains(), t.links, t.sources), marked)
}

// Split divides what a search has found into the sender's own messages and the shared ones.
func (s *Sharing) Split(found []Trace) (own, shared []Trace) {
	own = slices.Clone(found)
	for before := -1; before < len(shared); {
		before = len(shared)
		own = slices.DeleteFunc(own, func(t Trace) bool {
			if !s.shared(t) {
				return false
			}
			shared = append(shared, t)
			s.mark(t.spreads())
			return true
		})
	}
	return own, shared
}

// Findings is what an erasure of a sender would find, for an export.
type Findings struct {
	Sender string       // as her mail names her, if any does
	Own    []Trace      // hers alone
	Shared []Trace      // with another customer; an export only counts these
	Mask   erasure.Mask // hides what earlier erasures could not remove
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
