package finder

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/events/requester"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// A Ref names a stored message.
type Ref struct {
	Stream events.Stream
	Seq    uint64
}

// A Trace is what a stored message tells about whose it is.
type Trace struct {
	Ref
	Seat  string
	Place streams.Place // "" if a receipt does not count it
	Unit  string        // messages that count as one have the same
	Data  []byte        // of a message of BLOBS: the group that it names
	Call  events.RowID  // of the record of an outside call: its row
	// SharedJob is the key of a job in which another customer has a share. Search.Take sets it.
	SharedJob string
	// Answered is this version of a job, if it has words of the person who is erased; see Set.WithPerson.
	Answered *job.Record

	Senders      []string
	Conversation string
	Scope        string
	Chains       []string
	Mail         []string // ids

	key     Key
	asker   string   // the sender of its requester, whose name follows her work to colleagues
	about   string   // the person whom it describes
	merged  bool     // it comes from several turns, and not all of one sender
	running bool     // the other mail of its batch may yet get a turn of its own
	several bool     // its work may have had mail of other senders than it names
	byTurn  link     // of a row: the turn that wrote it, see sharedLink; of a launch's steps: their job
	links   []link   // it belongs to whom any of these does
	sources []link   // it belongs to whom all of these do
	work    []string // keys of the rows, jobs and work that belong to whom it does

	inherited bool // of a job: see events.JobCheckpoint

	answer answerState
	uses   []idUse // of mail, as far as the message says whose they are

	stored   time.Time
	written  string // the time by its writer's clock, if it says that
	reusable bool   // it has no chain, and a customer who comes back gives it the same links

	kept       []keptMail // of a taking
	first      string     // the sender with whose mail a taking began
	firstChain string     // of the mail with which a taking began
}

// A link is a token of an events.ErasureFound, behind a letter for its kind. Senders choose the ids of mail, so the kinds must
// not mix.
type link string

func chainLink(token string) link { return link("c" + token) }
func mailLink(token string) link  { return link("m" + token) }
func workLink(token string) link  { return link("w" + token) }

// sharedLink stands for a turn that had mail of the customer and of somebody else. Its rows name only the first sender.
// The link is not stored, since the turn's record, completion or calls show it again.
func sharedLink(workToken string) link { return link("x" + workToken) }

// These have names in them, and are never stored.
func scopeLink(scope string) link          { return link("s" + scope) }
func threadLink(seat, thread string) link  { return link("t" + seat + "/" + thread) }
func conversationScope(name string) string { return events.ScopeConversation.Scope("", name, "") }

func (t *Trace) linkWork(key string) {
	t.links = append(t.links, workLink(t.key.work(t.Seat, key)))
}

func (t *Trace) linkMail(id string) {
	t.links = append(t.links, mailLink(events.MailToken(t.Seat, id)))
}

// resumes links a turn that resumes a job to that job. Such a turn names one sender, and reads all the job's mail.
func (t *Trace) resumes(mail []string) {
	for _, id := range mail {
		if ResumesJob(id) {
			t.several = true
			t.linkMail(id)
		}
	}
}

// ofWork says that the message is a part of that work.
func (t *Trace) ofWork(workKey string) {
	if workKey != "" {
		t.linkWork(events.TurnToken(workKey))
		t.work = append(t.work, events.TurnToken(workKey))
	}
}

// Filter returns the subjects of a stream that TraceOf reads; nil means all.
func Filter(s events.Subjects, st events.Stream) []string {
	switch st {
	case events.StreamBlobs:
		return []string{s.Prefix() + ".blobs.*.*.*.*.used"}
	case streams.Chats: // a transcript is found by its visitor's name
		return []string{s.Prefix() + ".chats.*.flag.>"}
	default:
		return nil
	}
}

// TraceOf reads a message of one of streams.Searched. The trace has no Seat if the message is about no customer.
func (s Set) TraceOf(subjects events.Subjects, m events.Message) (Trace, error) {
	t, tokens := Trace{Ref: Ref{m.Stream, m.Seq}, Unit: m.Subject, key: s.key}, strings.Split(m.Subject, ".")
	t.stored = m.At
	t.written = m.Header.Get(events.HeaderTime)

	switch {
	case len(tokens) < 4 || tokens[2] == "_log":
		return t, nil
	case m.Stream == events.StreamMail:
		t.Seat, t.Place, t.Unit = tokens[2], streams.Waiting, ""
		t.mail(m)
		if tokens[3] == string(events.Inbox) {
			t.answer = answerOfMail(subjects, m)
		}
		return t, nil
	case m.Stream == events.StreamBlobs:
		return t, t.group(m.Data)
	case m.Stream == streams.Chats && len(tokens) == 5 && tokens[3] == "log":
		t.Seat = tokens[2]
		return t, t.entry(tokens[4], m.Data)
	case m.Stream == streams.Chats:
		t.Seat = tokens[2]
		return t, t.flag(m.Data)
	case m.Stream == events.StreamTurns && len(tokens) == 6:
		t.Seat = tokens[2]
		return t, t.record(tokens[4], tokens[5], m.Data)
	case m.Stream == events.StreamTurns && len(tokens) == 7:
		t.Seat = tokens[2]
		return t, t.launch(tokens[3], m.Data)
	case m.Stream == events.StreamMemories && len(tokens) == 6 && tokens[2] == "_jobs":
		t.Seat = tokens[3]
		t.linkWork(tokens[4])
		return t, nil
	}
	e, err := decode(subjects, m)
	if err == nil {
		t.Seat = tokens[2]
		t.event(e)
		t.Answered = s.answered(e)
	} else if errors.As(err, new(*events.ForeignError)) {
		err = nil
	}
	return t, err
}

func (s Set) answered(e events.Event) *job.Record {
	j, is := e.(events.JobRecorded)
	if !is {
		return nil
	}
	if _, changed := job.Unsay(j, s.IsPerson); !changed {
		return nil
	}

	return new(j)
}

// decode is events.Decode, which takes three times as long, but for the two events that every turn leaves.
func decode(subjects events.Subjects, m events.Message) (events.Event, error) {
	switch name := m.Header.Get(events.HeaderType); {
	case m.Header.Get(events.HeaderVersion) != "1":
	case name == "turn-completed":
		var e events.TurnCompleted
		err := json.Unmarshal(m.Data, &e)
		return e, err
	case name == "episode-recorded":
		var e events.EpisodeRecorded
		err := json.Unmarshal(m.Data, &e)
		e.Key = m.Subject[strings.LastIndexByte(m.Subject, '.')+1:]
		return e, err
	}
	r, err := events.Decode(subjects, m)
	return r.Event, err
}

// mail reads the headers alone, so it also finds mail on which no turn can run.
func (t *Trace) mail(m events.Message) {
	h := events.NormalizeMail(m).Header
	id, chain := h.Get(events.HeaderID), h.Get(events.HeaderChain)
	t.Senders, t.Conversation, t.Scope = present(h.Get(events.HeaderSender)), h.Get(events.HeaderConversation), h.Get(events.HeaderScope)
	t.Mail, t.Chains = present(id), present(chain, events.Mail{Handle: t.Seat, ID: id}.ChainAt(m.Seq))
	t.uses = []idUse{{id: id, sender: h.Get(events.HeaderSender), saysSender: true, from: m.Seq}}
	claimed, _ := requester.Claimed(h)
	t.asker = claimed.Sender
}

func (t *Trace) group(data []byte) error {
	var g struct{ Kind, Seat, Scope, ID, Conversation string }
	if err := json.Unmarshal(data, &g); err != nil {
		return err
	}
	t.Seat, t.Scope, t.Place, t.Data = g.Seat, g.Scope, g.Kind, data
	if g.Conversation != "" {
		t.links = append(t.links, threadLink(t.Seat, g.Conversation))
	}

	if t.Place == streams.Attachments {
		t.linkMail(g.ID)
		if sender, conversation, named := events.ParseFilesOf(g.Scope); named { // the id may be another's
			t.Senders = present(sender)
			t.Conversation = conversation
			t.Scope = ""
		}
	} else if id, alone := strings.CutPrefix(g.ID, "mail:"); alone {
		t.linkMail(id)
	} else {
		t.Conversation = strings.TrimPrefix(g.ID, "conversation:")
		t.links = append(t.links, threadLink(t.Seat, t.Conversation))
	}
	return nil
}

// flag reads a mark or a note on a reply. A note may name anybody who has written in its conversation, so it belongs to
// each of them.
func (t *Trace) flag(data []byte) error {
	var f struct {
		Conversation, Mail, At string
		Senders                []string
	}
	if err := json.Unmarshal(data, &f); err != nil {
		return err
	}
	t.Place, t.Senders, t.Conversation, t.several = streams.Flags, f.Senders, f.Conversation, true
	t.written = f.At
	t.reusable = true
	t.linkMail(f.Mail)
	if f.Conversation != "" {
		t.links = append(t.links, threadLink(t.Seat, f.Conversation))
	}
	return nil
}

// record reads no steps but the first, since they are most of what a search passes over. Quotes within a JSON string are
// escaped, so no value can look like the key.
func (t *Trace) record(work, part string, data []byte) error {
	if part == "history" {
		t.linkWork(work)
		return nil
	}
	if part == events.PartOpening {
		return t.opening(work, data)
	}
	head, steps, found := bytes.Cut(data, []byte(`,"steps":[`))
	if found {
		data = append(slices.Clip(head), '}')
	}
	if bytes.HasPrefix(steps, []byte(`{"number":1,`)) {
		var first struct{ Requester events.Requester }
		if err := json.NewDecoder(bytes.NewReader(steps)).Decode(&first); err != nil {
			return err
		}
		t.asker = first.Requester.Sender
	}
	var a events.TurnAttempt
	if err := json.Unmarshal(data, &a); err != nil {
		return err
	}
	t.Place, t.Unit, t.running = streams.Records, t.Seat+"/"+a.WorkKey, true
	t.Senders, t.Conversation, t.Scope, t.Chains, t.Mail = append(present(a.Sender), a.Others...), a.Conversation, a.Scope, a.Chains, a.EventIDs
	t.ofWork(a.WorkKey)
	t.resumes(a.EventIDs)
	return nil
}

// launch reads steps of the job with a key. They outlast the job's record, so they have its links. The records of one job
// are found together, although only the later ones name the mail that joined it.
func (t *Trace) launch(key string, data []byte) error {
	if head, _, found := bytes.Cut(data, []byte(`,"steps":[`)); found {
		data = append(slices.Clip(head), '}')
	}
	var e events.LaunchRecorded
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}

	t.Place = streams.Records
	t.Unit = t.Seat + "/" + key
	t.Senders = append(present(e.Sender), e.Others...)
	t.Conversation, t.Scope, t.Chains, t.Mail = e.Conversation, e.Scope, e.Chains, e.EventIDs
	t.running = true // so the chain and the mail of another sender do not become hers
	t.asker = e.Asker
	t.several = len(e.EventIDs) > 1 || slices.ContainsFunc(e.EventIDs, ResumesJob)

	t.work = []string{key}
	t.byTurn = workLink(t.key.work(t.Seat, key))
	t.linkWork(key)
	for _, id := range e.EventIDs {
		t.linkMail(id)
	}

	return nil
}

func (t *Trace) event(e events.Event) {
	switch e := e.(type) {
	case events.MailParked:
		t.Place = streams.Parked
		t.mail(events.Message{Seq: e.MailSeq, Header: e.Header, Data: e.Data})
		if e.Reason == mailid.InUse { // the id leads to another customer's work
			t.Mail = nil
			t.uses = nil
		}
	case events.TurnCompleted:
		t.Place, t.Mail = streams.Completions, []string{e.EventID}
		t.answer = answerOfTurn(e)
		if t.ofWork(e.WorkKey); e.Detail != nil {
			t.Senders, t.Conversation, t.Chains = e.Detail.From, e.Detail.Conversation, present(e.Detail.Chains...)
		}
		if origin, named := e.Origins[e.EventID]; named || t.Conversation != "" {
			t.uses = []idUse{{id: e.EventID, sender: origin.Sender, saysSender: named}}
		}
	case events.ReplyAttempted:
		t.post(e.ReplyBody)
		t.answer = answerOfPost(e.ReplyBody, false)
	case events.ReplyPosted:
		t.post(e.ReplyBody)
		t.answer = answerOfPost(e.ReplyBody, true)
		t.answer.last = e.Last
		t.answer.more = e.More
	case events.JobRecorded:
		t.job(e)
		t.answer = answerOfJob(e)
	case events.VectorsKept: // the holder makes the pack anew, without her rows
		t.work = []string{e.Key}
		for id := range e.Vectors {
			_, key, _ := id.Split()
			t.linkWork(key)
		}
	case events.SeatIntroduced, events.RowsUsed:
		t.Seat = ""
	case events.MemoryEvent:
		t.row(e)
	default:
		t.Seat = ""
	}
}

// job reads a job. It names one sender, but keeps the text of all the mail of its turn, of the turns that led to that,
// and of those that joined it.
func (t *Trace) job(j events.JobRecorded) {
	t.Place, t.work, t.Mail = streams.Jobs, []string{j.Key}, []string{job.FinishedID(j.ID())}
	t.Senders, t.Conversation, t.Scope, t.Chains = present(j.Sender), j.Conversation, j.Baggage.Scope, present(j.Baggage.Chain)
	t.asker = j.Baggage.Requester.Sender
	t.linkWork(j.Key)
	t.several = len(j.Mail) > 1 || j.Previous != "" || j.Baggage.Hops > 0
	for _, m := range j.Mail {
		t.several = t.several || len(m.EventIDs) > 1 || slices.ContainsFunc(m.EventIDs, ResumesJob)
		for _, id := range m.EventIDs {
			t.Mail = append(t.Mail, id)
			t.linkMail(id)
		}
	}
	if j.Checkpoint.Inherited { // so it belongs to whom the conversation's checkpoints do
		t.inherited = true
		t.links = append(t.links, threadLink(t.Seat, j.Conversation))
	}
	if j.Checkpoint.From != "" {
		t.links = append(t.links, threadLink(t.Seat, j.Checkpoint.From))
	}
	if j.Taking != nil {
		t.taking(j)
	}
}

// row reads one version of a row. If only the newest is the customer's, erasing it brings back the one before.
func (t *Trace) row(e events.MemoryEvent) {
	body := e.Row()
	t.Place, t.Unit, t.Scope, t.work = streams.Memory, t.Seat+"/"+string(events.IDOf(e)), body.Origin.Scope, []string{body.Key}
	switch e := e.(type) {
	case events.EpisodeRecorded:
		t.episode(e)
	case events.PersonLearned:
		t.about = e.Person
		for _, fact := range e.Known {
			t.Senders, t.sources = append(t.Senders, toldBy(fact.Origin)), append(t.sources, t.turnsOf(fact.Origin)...)
		}
		t.merged = len(slices.Compact(slices.Clone(t.Senders))) > 1
	case events.CallBegun:
		t.outsideCall(e.OutsideCall, body.Origin)
	case events.CallReturned:
		if erasure.IsBlank(e) { // it is nobody's
			t.Seat = ""
		} else {
			t.outsideCall(e.OutsideCall, body.Origin)
		}
	case events.RowForgotten:
		t.Place = ""
		t.reusable = true
		t.linkWork(e.Key)
		t.origin(body.Origin)
	default:
		t.origin(body.Origin)
	}
}

func (t *Trace) episode(e events.EpisodeRecorded) {
	t.Senders, t.Conversation, t.Chains, t.Mail = e.People, e.Conversation, e.Chains, e.EventIDs
	t.linkWork(e.Key)
	t.resumes(e.EventIDs)
	if e.Summary == nil {
		return
	}
	t.Senders, t.sources = slices.Collect(maps.Keys(e.Summary.Contacts)), t.turnsOf(e.Origin)
	t.merged = len(t.Senders) != 1 || e.Summary.Contacts[t.Senders[0]] < e.Summary.Turns
	for _, id := range e.Origin.From {
		_, key, _ := id.Split()
		t.work = append(t.work, key)
	}
}

func (t *Trace) origin(o events.Origin) {
	t.Senders = present(toldBy(o))
	if work := cmp.Or(o.WorkKey, o.Run); work != "" {
		t.linkWork(events.TurnToken(work))
		t.byTurn = sharedLink(t.key.work(t.Seat, events.TurnToken(work)))
	}
	if o.By != events.ByTurn {
		t.sources = t.turnsOf(o)
	}
}

// toldBy returns the sender in whose turn something was stored. Otherwise Who is an operator.
func toldBy(o events.Origin) string {
	if o.By == events.ByTurn {
		return o.Who
	}
	return ""
}

// turnsOf returns the turns that something comes from.
func (t *Trace) turnsOf(o events.Origin) (turns []link) {
	if o.By == events.ByTurn {
		return []link{workLink(t.key.work(t.Seat, events.TurnToken(cmp.Or(o.WorkKey, o.Run))))}
	}
	for _, id := range o.From {
		_, key, _ := id.Split()
		turns = append(turns, workLink(t.key.work(t.Seat, key)))
	}
	return turns
}

func present(values ...string) []string {
	return slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == "" })
}

// outsideCall reads the record of a call. It names only the first sender of its turn, and after a crash the turn may have
// no record. So its mail tells who else had a share in it.
func (t *Trace) outsideCall(c events.OutsideCall, o events.Origin) {
	t.Call = c.ID()
	t.origin(o)
	t.resumes(c.EventIDs)
	if len(c.EventIDs) == 1 {
		return
	}
	t.several = true
	for _, id := range c.EventIDs {
		t.linkMail(id)
	}
}
