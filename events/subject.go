package events

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
)

// maxToken bounds a handle, a node id or a prefix: one subject token.
const maxToken = 63

// ValidHandle says whether handle can name a seat: one subject token
// [a-z0-9][a-z0-9_-]{0,62}, never mangled (docs/design/event-log.md). Node ids,
// duty names and the stream prefix follow the same rule.
func ValidHandle(handle string) error {
	if validToken(handle) {
		return nil
	}
	return fmt.Errorf("%q is not a handle: use 1 to %d of a-z, 0-9, '_' and '-', starting with a letter or a digit", handle, maxToken)
}

func validToken(s string) bool {
	if s == "" || len(s) > maxToken || s[0] == '-' || s[0] == '_' {
		return false
	}
	for _, r := range s {
		if (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '_' && r != '-' {
			return false
		}
	}
	return true
}

// LeaseKind says what a lease is for.
type LeaseKind string

// The kinds of lease; one aggregate serves them all
// (docs/design/leases.md).
const (
	KindSeat   LeaseKind = "seat"   // a seat's tenure
	KindNode   LeaseKind = "node"   // a node's presence (P1)
	KindWorker LeaseKind = "worker" // a singleton duty (Y1)
	KindPulse  LeaseKind = "pulse"  // a node's pulse, without which its quick seats do not act
)

// Lease names one lease.
type Lease struct {
	Kind LeaseKind
	ID   string
}

// SeatLease is the lease of the seat with that handle.
func SeatLease(handle string) Lease { return Lease{KindSeat, handle} }

// NodeLease is the presence lease of the node with that id.
func NodeLease(id string) Lease { return Lease{KindNode, id} }

func (l Lease) String() string { return string(l.Kind) + ":" + l.ID }

// Mailbox is one of the three subjects of a seat (U4).
type Mailbox string

// A seat's mail subjects.
const (
	Inbox   Mailbox = "inbox"
	Control Mailbox = "control"
	Reflect Mailbox = "reflect"
)

// Mailboxes lists a seat's three in the order in which they are taken over.
var Mailboxes = [...]Mailbox{Inbox, Control, Reflect}

// Subjects is the subject grammar of one fleet.
type Subjects struct{ prefix string }

// NewSubjects returns the grammar under that prefix, which must be one token.
func NewSubjects(prefix string) (Subjects, error) {
	if !validToken(prefix) {
		return Subjects{}, fmt.Errorf("stream prefix: %w", ValidHandle(prefix))
	}
	return Subjects{prefix}, nil
}

// Prefix returns the first token of every subject.
func (s Subjects) Prefix() string { return s.prefix }

// StreamName is the broker's name of a stream: CREWLET_FLEET.
func (s Subjects) StreamName(st Stream) string {
	return strings.ToUpper(s.prefix) + "_" + string(st)
}

// The forms of subject that events have, below the prefix. Each brace is one token.
const (
	atTenure     = "fleet.lease.{Kind}.{ID}.tenure"
	atRenewal    = "fleet.lease.{Kind}.{ID}.renewal"
	atHost       = "fleet.host.{Handle}"
	atMailbox    = "fleet.mailbox.{Handle}"
	atHandoff    = "fleet.saga.handoff.{Handle}"
	atRetirement = "fleet.saga.retirement.{Handle}"
	atParked     = "fleet.parked.{Handle}.{Key}"
	atCompany    = "fleet.company"
	atCursor     = "cursor.{Handle}.{Mailbox}"
	atWork       = "work.{Handle}.{digest}"
	atDead       = "dead.{Handle}.{digest}"

	atMemoryTenure = "memories.{Handle}._tenure"
	atMemoryTrim   = "memories.{Handle}._trimmed"
	atRow          = "memories.{Handle}.{Kind}.{Key}"
	atNote         = "memories.{Handle}.note.{Key}"
	atEpisode      = "memories.{Handle}.episode.{Key}"
	atPerson       = "memories.{Handle}.person.{Key}"
	atSkill        = "memories.{Handle}.skill.{Key}"
	atOnboarding   = "memories.{Handle}.onboarding.{Key}"
	atUse          = "memories.{Handle}.use.{Key}"
	atVector       = "memories.{Handle}.vector.{Key}"
	atCall         = "memories.{Handle}.call.{Key}"
)

// maxBraces is how many tokens a form leaves open at most.
const maxBraces = 4

// at is the subject of that form with these tokens for its braces.
func (s Subjects) at(form string, tokens ...string) string {
	var b strings.Builder
	b.Grow(len(s.prefix) + 2*len(form))
	b.WriteString(s.prefix)
	b.WriteByte('.')
	for _, token := range tokens {
		literal, rest, _ := strings.Cut(form, "{")
		b.WriteString(literal)
		b.WriteString(token)
		_, form, _ = strings.Cut(rest, "}")
	}
	b.WriteString(form)
	return b.String()
}

// tokens reverses at: it returns the tokens of a subject, and whether the subject has that form.
func (s Subjects) tokens(form, subject string) (tokens [maxBraces]string, ok bool) {
	rest, ok := strings.CutPrefix(subject, s.prefix)
	if !ok || rest == "" || rest[0] != '.' {
		return tokens, false
	}
	rest = rest[1:]
	for i := 0; ; i++ {
		literal, open, more := strings.Cut(form, "{")
		if rest, ok = strings.CutPrefix(rest, literal); !ok || !more {
			return tokens, ok && rest == ""
		}
		_, form, _ = strings.Cut(open, "}")
		tokens[i], _, _ = strings.Cut(rest, ".")
		rest = rest[len(tokens[i]):]
	}
}

// Tenure is the subject of a lease's claims, releases and fences.
func (s Subjects) Tenure(l Lease) string { return s.at(atTenure, string(l.Kind), l.ID) }

// Renewal is the subject of a lease's renewals: readers of edges leave it out.
func (s Subjects) Renewal(l Lease) string { return s.at(atRenewal, string(l.Kind), l.ID) }

// Renewals covers the renewals of every lease, and nothing else.
func (s Subjects) Renewals() string { return s.at(atRenewal, "*", "*") }

// Family is the one wildcard string that every writer of a lease checks: the
// safe form (b) of Check, used nowhere else.
func (s Subjects) Family(l Lease) string {
	return s.prefix + ".fleet.lease." + string(l.Kind) + "." + l.ID + ".*"
}

// FamilyCheck is the condition of every lease write: the family's newest event
// is still the one at last.
func (s Subjects) FamilyCheck(l Lease, last uint64) *Check {
	return &Check{Subject: s.Family(l), Last: last}
}

// TenureCheck is the condition of a holder's other writes in FLEET: the tenure
// it rests on is still the newest. Form (a), a literal subject (docs/design/leases.md).
func (s Subjects) TenureCheck(l Lease, claimed uint64) *Check {
	return &Check{Subject: s.Tenure(l), Last: claimed}
}

// FleetEdges lists the FLEET subjects that readers of ownership follow: all
// but renewals and records such as those of schedules, e-mail and calls, which carry nothing that views keep.
func (s Subjects) FleetEdges() []string {
	f := s.prefix + ".fleet."
	return []string{f + "lease.*.*.tenure", f + "host.*", f + "mailbox.*", f + "saga.*.*", f + "parked.*.*", f + "run.*", f + "integration.*", f + "estate.anchor", f + "erasure.*", f + "block.*", f + "cancel.*", f + "removal.*", f + "ending.*.*", f + "company", f + "log"}
}

// Families covers both subjects of every lease of one kind.
func (s Subjects) Families(k LeaseKind) string {
	return s.prefix + ".fleet.lease." + string(k) + ".*.*"
}

// Host is where a seat's holder reports.
func (s Subjects) Host(handle string) string { return s.at(atHost, handle) }

// MailboxRecord is where a seat's mailbox is registered and retired.
func (s Subjects) MailboxRecord(handle string) string { return s.at(atMailbox, handle) }

// Handoff is the subject of the handoffs of a seat, one after the other.
func (s Subjects) Handoff(handle string) string { return s.at(atHandoff, handle) }

// HandoffCheck is the condition of every step of a handoff: the saga's newest
// event is still the one at last. Form (a), a literal subject.
func (s Subjects) HandoffCheck(handle string, last uint64) *Check {
	return &Check{Subject: s.Handoff(handle), Last: last}
}

// Retirement is the subject of the retirements of a seat's mailbox.
func (s Subjects) Retirement(handle string) string {
	return s.at(atRetirement, handle)
}

// Retirements covers the retirements of every mailbox.
func (s Subjects) Retirements() string { return s.Retirement("*") }

// MailboxRecords covers the record of every mailbox.
func (s Subjects) MailboxRecords() string { return s.MailboxRecord("*") }

// Company is the subject of revisions of the company.
func (s Subjects) Company() string { return s.at(atCompany) }

// FleetLog is the subject of markers of FLEET and the other streams' identities.
func (s Subjects) FleetLog() string { return s.prefix + ".fleet.log" }

// Mail is one of a seat's mail subjects.
func (s Subjects) Mail(handle string, m Mailbox) string {
	return s.prefix + ".agent." + handle + "." + string(m)
}

// Wake is where the broker announces, after the commit, mail under Mail.
func (s Subjects) Wake(handle string, m Mailbox) string {
	return s.prefix + ".wake." + handle + "." + string(m)
}

// Cursor is the subject of one mailbox's cursor.
func (s Subjects) Cursor(handle string, m Mailbox) string {
	return s.at(atCursor, handle, string(m))
}

// Cursors covers every cursor of the fleet.
func (s Subjects) Cursors() string { return s.Cursor("*", "*") }

// Work is the subject of the completion of one event by one seat, write-once.
func (s Subjects) Work(handle, eventID string) string {
	return s.at(atWork, handle, Digest(eventID))
}

// Completions covers every completion of the fleet.
func (s Subjects) Completions() string { return s.at(atWork, "*", "*") }

// Dead is the subject of one parked mail, write-once, under its own digest.
func (s Subjects) Dead(handle, digest string) string {
	return s.at(atDead, handle, digest)
}

// MemoryTenure is the subject of the tenures that may change a seat's memory.
func (s Subjects) MemoryTenure(handle string) string { return s.at(atMemoryTenure, handle) }

// MemoryCheck is the condition of every change in place of a seat's memory: the tenure that took
// it over at that position is still the newest. Form (a), a literal subject.
func (s Subjects) MemoryCheck(handle string, opened uint64) *Check {
	return &Check{Subject: s.MemoryTenure(handle), Last: opened}
}

// Memory covers everything that a seat remembers.
func (s Subjects) Memory(handle string) string { return s.prefix + ".memories." + handle + ".>" }

// MemoryRow is the subject of one row of a seat's memory.
func (s Subjects) MemoryRow(handle string, id RowID) string {
	kind, key, _ := id.Split()
	return s.at(atRow, handle, string(kind), key)
}

// ParkedRecord is the subject of what an operator decided about one parked mail.
func (s Subjects) ParkedRecord(handle, key string) string {
	return s.at(atParked, handle, key)
}

// Marker is the subject of a stream's marker with that id. Write-once streams
// need a subject for each.
func (s Subjects) Marker(st Stream, id string) string {
	switch st {
	case StreamFleet:
		return s.FleetLog()
	case StreamMail:
		return s.prefix + ".agent._log"
	case StreamWork, StreamDead, StreamUsage, StreamTurns:
		return s.prefix + "." + strings.ToLower(string(st)) + "._log." + id
	default:
		return s.prefix + "." + strings.ToLower(string(st)) + "._log"
	}
}

// marks says whether a marker may have the subject.
func (s Subjects) marks(subject string) bool {
	_, ours := strings.CutPrefix(subject, s.prefix+".")
	return ours && (subject == s.FleetLog() || strings.Contains(subject, "._log"))
}

// Digest is the hex SHA-256 of s: how an id that is not a token appears in a subject.
func Digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:])
}

// DigestAll hashes a list of strings so that no two lists share a hash by sharing
// their concatenation: each part is written behind its length.
func DigestAll(parts ...string) string {
	h := sha256.New()
	var length [8]byte
	for _, p := range parts {
		binary.BigEndian.PutUint64(length[:], uint64(len(p)))
		h.Write(length[:])
		h.Write([]byte(p))
	}
	return hex.EncodeToString(h.Sum(nil))
}
