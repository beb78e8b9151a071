package conversation

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// maxSearched is how many bytes are searched of one message or reply.
const maxSearched = 16 << 10

type digest [16]byte

func digestOf(id ID) digest {
	sum := sha256.Sum256([]byte(id.Handle + "\n" + id.Key + "\n" + id.Mail))
	return digest(sum[:])
}

// entry is what the index keeps of a completion, or of one message in the record of a turn.
type entry struct {
	facts
	ID
	Party
	text     string // in which a search looks; folded
	question string // the beginning of the party's message
	summary  string // the beginning of the reply, or of why there is none
	title    string // see titleIn

	// An erasure names work by these.
	work   string // see events.TurnToken; "" for a completion
	mail   []string
	chains []string
}

// facts are the part of an entry that orders and filters the list. They have no names and no text.
type facts struct {
	position uint64 // in its stream
	at       int64  // when it was stored, in nanoseconds
	digest   digest // of its conversation
	origin   digest // of the mail without a conversation whose job began this one; zero for none
	state    uint8  // an index in endings
	channel  uint8  // an index in Channels
	author   author

	failedCalls, escalations uint8 // among the steps of a record
	flags                    flags
}

// flags are the facts that take one bit each.
type flags uint8

const (
	hasTitle   flags = 1 << iota
	runFailed        // of a completion, like openedPull
	openedPull       // see events.TurnRun
)

// endings are the states in which a turn can leave its conversation. The first is for an entry that ends no turn.
var endings = []outcome.State{"", outcome.Done, outcome.Working, outcome.Failed, outcome.Stopped}

// author says who wrote the mail of an entry. The greater one describes a conversation.
type author uint8

const (
	noMail    author = iota
	byOther          // a job, a colleague or an operator
	byParty          // see Party.fromCustomer
	maxAuthor = byParty
)

func small[T comparable](all []T, one T) uint8 { return uint8(max(slices.Index(all, one), 0)) } //nolint:gosec // the lists are short

// heard notes a mail of the entry's turn.
func (e *entry) heard(p Party, mailType string) (fromParty bool) {
	by := byOther
	if p.fromCustomer() && mailType != events.A2AMessage {
		by = byParty
	}
	if by >= e.author {
		e.Party, e.author = p, by
	}
	return by == byParty
}

// finish adds the facts, and the names by which the conversation is found.
func (e entry) finish(m events.Message, state outcome.State, texts ...string) entry {
	e.position, e.at, e.digest = m.Seq, m.At.UnixNano(), digestOf(e.ID)
	e.state, e.channel = small(endings, state), small(Channels, e.Channel)
	switch e.author {
	case byParty:
		e.text = searched(e.ID, e.Party, texts...)
	case byOther:
		e.text = searched(e.ID, Party{}, texts...)
	default:
		e.text = searched(ID{}, Party{}, texts...)
	}
	return e
}

// entryOfCompletion has no reply: text is searched only for as long as its record is kept.
func entryOfCompletion(m events.Message, t events.TurnCompleted) (e entry, ok bool) {
	if t.Erased || len(t.EventIDs) == 0 || t.EventID != slices.Max(t.EventIDs) { // each mail of a turn has a completion
		return e, false
	}
	c := projections.Completion{Handle: t.Handle, EventID: t.EventID, Outcome: t.Outcome, Why: t.Why, Next: t.Next, Detail: t.Detail}
	d := detailOf(c)
	e = entry{ID: idOf(c), mail: t.EventIDs, chains: d.Chains}
	e.heard(partyIn(c), d.Type)
	if d.Run.Failed {
		e.flags |= runFailed
	}
	if d.Run.Opened {
		e.flags |= openedPull
	}

	if e.Key != "" && t.Next == job.FinishedID(e.Key) {
		e.origin = digestOf(IDOf(t.Handle, "", t.EventID))
	}
	return e.finish(m, stateAfter(c)), true
}

// entryOfRecord reports false for steps that neither read mail nor end the work, and have nothing to count.
func entryOfRecord(m events.Message, r events.TurnRecorded) (e entry, ok bool) {
	if len(r.EventIDs) == 0 {
		return e, false
	}
	e = entry{ID: IDOf(r.Handle, r.Conversation, slices.Max(r.EventIDs)), work: r.Work, mail: r.EventIDs, chains: r.Chains}
	e.Party = Party{Customer: r.Sender, Channel: channelOf(e.ID, r.EventIDs[0], "", r.Sender)}
	a := steps.Attempt{Handle: r.Handle, TurnAttempt: r.TurnAttempt, Steps: r.Steps}
	var texts []string
	all, _ := outcome.MailOf(a)
	for _, mail := range all {
		switch {
		case events.Ledgered(mail.Type):
			if e.heard(partyOfMail(e.ID, mail), mail.Type) {
				e.question = Summary(wordsOf(mail.Data))
			}
			if title := titleIn(mail); title != "" {
				e.title = title
				e.flags |= hasTitle
			}
			texts = append(texts, textOf(mail))
		case mail.Type == events.ReflectionDue: // it is no conversation
			return e, false
		default: // such as the result of a job, which is no message
			e.author = max(e.author, byOther)
		}
	}
	end, _ := a.End()
	state := outcome.OfAttempt(end)
	if state == outcome.Suspended { // an open job tells of itself, and a colleague has answered by the time this is read
		state = outcome.Done
		if strings.HasPrefix(string(end.Output), `{"job":`) { // see job.Reply; these are no words
			end.Output = nil
		}
	}
	switch end.Text {
	case job.RunFailed:
		state = outcome.Failed
	case job.RunStopped:
		state = outcome.Stopped
	}

	if state != "" && !events.IsSilent(end.Output) {
		reply := wordsOf(end.Output)
		texts = append(texts, shorten.Bytes(reply, maxSearched, ""))
		e.summary = Summary(cmp.Or(reply, end.Error))
	}

	e.failedCalls = countSteps(r.Steps, steps.CallFailed)
	e.escalations = countSteps(r.Steps, escalates)

	return e.finish(m, state, texts...), e.author != noMail || state != "" || e.failedCalls > 0 || e.escalations > 0
}

func countSteps(all []events.TurnStep, counts func(events.TurnStep) bool) (n uint8) {
	for _, s := range all {
		if counts(s) && n < math.MaxUint8 {
			n++
		}
	}

	return n
}

func escalates(s events.TurnStep) bool {
	return s.Kind == events.StepCall && s.Tool == "escalate" && s.Outcome == string(events.CallMade)
}

// textOf returns what is searched of a mail: its subject or title, the names of its files, and its words.
func textOf(m events.Mail) string {
	var parts []string
	words := wordsOf(m.Data)
	var email struct{ Subject string }
	if json.Unmarshal(m.Data, &email) == nil && email.Subject != words {
		parts = append(parts, email.Subject)
	}
	if title := titleIn(m); title != "" {
		parts = append(parts, title)
	}
	for _, file := range m.Attachments {
		parts = append(parts, file.Name)
	}
	return shorten.Bytes(strings.Join(append(parts, words), "\n"), maxSearched, "")
}

// stored is an entry as a file has it: its facts, and then its strings, each behind its length. The text and the seat
// come first, so that a search and a start need not decode the others.
type stored []byte

const factsSize = 54

func (e entry) encode() stored {
	b := binary.LittleEndian.AppendUint64(make([]byte, 0, 512+len(e.text)), e.position)
	b = binary.LittleEndian.AppendUint64(b, uint64(e.at)) //nolint:gosec // facts converts it back
	b = append(append(b, e.digest[:]...), e.origin[:]...)
	b = append(b, e.state, e.channel, uint8(e.author), e.failedCalls, e.escalations, uint8(e.flags))
	fields := []string{e.text, e.Handle, e.Key, e.Mail, e.Customer, e.Name, e.question, e.summary, e.title, e.work}
	for _, s := range slices.Concat(fields, e.mail, []string{""}, e.chains) { // no id is empty
		b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
	}
	return b
}

// valid reports whether the other methods may be called.
func (s stored) valid() bool {
	return len(s) >= factsSize && int(s[48]) < len(endings) && int(s[49]) < len(Channels) && author(s[50]) <= maxAuthor
}

func (s stored) facts() facts {
	return facts{
		position: binary.LittleEndian.Uint64(s), at: int64(binary.LittleEndian.Uint64(s[8:])), //nolint:gosec // see encode
		digest: digest(s[16:32]), origin: digest(s[32:48]), state: s[48], channel: s[49], author: author(s[50]),
		failedCalls: s[51], escalations: s[52], flags: flags(s[53]),
	}
}

// cutField returns the first string in b, and what follows. Both are empty if b has none.
func cutField(b []byte) (field, rest []byte) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) { //nolint:gosec // n is at most len(b)
		return nil, nil
	}
	return b[n:][:size], b[n:][size:]
}

func (s stored) text() []byte {
	text, _ := cutField(s[factsSize:])
	return text
}

func (s stored) handle() string {
	_, rest := cutField(s[factsSize:])
	handle, _ := cutField(rest)
	return string(handle)
}

// decode leaves out the text.
func (s stored) decode() entry {
	_, rest := cutField(s[factsSize:])
	next := func() string {
		var field []byte
		field, rest = cutField(rest)
		return string(field)
	}
	e := entry{facts: s.facts()}
	e.Channel = Channels[e.channel]
	for _, field := range [...]*string{&e.Handle, &e.Key, &e.Mail, &e.Customer, &e.Name, &e.question, &e.summary, &e.title, &e.work} {
		*field = next()
	}
	for id := next(); id != ""; id = next() {
		e.mail = append(e.mail, id)
	}
	for len(rest) > 0 {
		e.chains = append(e.chains, next())
	}
	return e
}

// lastMail returns the id by which the completion of the entry's turn is found.
func (e entry) lastMail() (id string) {
	for _, other := range e.mail {
		id = max(id, other)
	}
	return id
}
