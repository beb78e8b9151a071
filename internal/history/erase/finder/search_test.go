package finder_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

var (
	searchKey         = finder.Key("a key")
	searchSubjects, _ = events.NewSubjects("acme")
)

// store has messages, each with the customer whose it is.
type store struct {
	msgs  map[finder.Ref]events.Message
	whose map[finder.Ref]string
}

func newStore() *store {
	return &store{map[finder.Ref]events.Message{}, map[finder.Ref]string{}}
}

func (s *store) put(whose string, st events.Stream, w events.Write, err error) {
	if err != nil {
		panic(err)
	}
	ref := finder.Ref{Stream: st, Seq: uint64(len(s.whose) + 1)}
	s.msgs[ref], s.whose[ref] = events.Message{Stream: st, Seq: ref.Seq, Subject: w.Subject, Header: w.Header, Data: w.Data}, whose
}

func (s *store) add(whose string, st events.Stream, e events.Event) {
	w, err := events.Encode(searchSubjects, events.Meta{ID: "1"}, e)
	s.put(whose, st, w, err)
}

func (s *store) group(whose, kind, seat, scope, id string) {
	data, err := json.Marshal(map[string]string{"kind": kind, "seat": seat, "scope": scope, "id": id})
	s.put(whose, events.StreamBlobs, events.Write{Subject: fmt.Sprint("acme.blobs.", kind, ".", seat, ".s.", len(s.whose), ".used"), Data: data}, err)
}

func row(seat, of string, o events.Origin) events.RowBody {
	o.Trust = events.TrustOwn
	return events.RowBody{Handle: seat, Key: events.RowKey(of), Origin: o}
}

func (s *store) note(whose, seat, text string, o events.Origin) {
	s.add(whose, events.StreamMemories, events.NoteKept{RowBody: row(seat, events.Scoped(o.Scope, text), o), Text: text})
}

// turn adds all that one turn leaves, and returns its episode.
func (s *store) turn(whose, seat, id, sender, conversation, scope, chain string) events.RowID {
	work, ids, chains := "work-"+id, []string{id}, []string{chain}
	origin := events.Origin{By: events.ByTurn, WorkKey: work, Who: sender, Scope: scope}
	episode := events.EpisodeRecorded{RowBody: row(seat, work, origin), People: []string{sender}, Conversation: conversation, Chains: chains, EventIDs: ids, Outcome: "done"}
	s.add(whose, events.StreamMemories, episode)
	s.note(whose, seat, "of "+id, origin)
	s.note(whose, seat, "reflected "+id, events.Origin{By: events.ByReflection, From: []events.RowID{events.IDOf(episode)}, Scope: scope})
	s.add(whose, events.StreamMemories, events.VectorsKept{
		RowBody: row(seat, id, events.Origin{By: events.ByLearning}), Pack: id, EmbeddingModel: events.EmbeddingModel{Model: "m", Width: 1},
		Vectors: map[events.RowID]events.RowVector{events.NewRowID(events.KindNote, events.Scoped(scope, "of "+id)): {Values: []byte{1}}},
	})
	s.add(whose, events.StreamWork, events.TurnCompleted{
		Handle: seat, EventID: id, EventIDs: ids, WorkKey: work, Epoch: 1, Owner: "a:00000000", Outcome: "done",
		Detail: &events.TurnDetail{From: []string{sender}, Conversation: conversation, Chains: chains},
	})
	s.add(whose, events.StreamWork, events.ReplyPosted{ReplyBody: events.ReplyBody{Handle: seat, Key: "1", EventID: id, To: sender}})
	s.add(whose, events.StreamTurns, events.TurnRecorded{
		Handle: seat, Thread: "t", Work: events.TurnToken(work), Part: events.PartEnded, Steps: []events.TurnStep{{Text: `,"steps":[`}},
		TurnAttempt: events.TurnAttempt{Run: id, Epoch: 1, Owner: "a:00000000", WorkKey: work, EventIDs: ids, Sender: sender, Conversation: conversation, Scope: scope, Chains: chains},
	})
	s.add(whose, events.StreamTurns, events.ExchangeKept{Handle: seat, Thread: "t", Work: events.TurnToken(work), WorkKey: work, Messages: []byte("[]")})
	s.group(whose, "attachments", seat, scope, id)
	s.group(whose, "sessions", seat, scope, events.ScopeConversation.Scope("", conversation, id))
	return events.IDOf(episode)
}

// search runs a search over the messages in a random order.
func (s *store) search(t *testing.T, rng *rand.Rand, recorded []events.ErasureFound, kind events.ErasureKind, name string) (*finder.Search, []finder.Trace, events.ErasureFound) {
	t.Helper()
	set := finder.NewSet(searchKey, recorded)
	search := finder.NewSearch(set, kind, searchKey.Digest(kind, name))
	trace := func(ref finder.Ref) finder.Trace {
		trace, err := set.TraceOf(searchSubjects, s.msgs[ref])
		if err != nil {
			t.Fatal(err)
		}
		return trace
	}
	refs := slices.SortedFunc(maps.Keys(s.msgs), func(a, b finder.Ref) int { return int(a.Seq) - int(b.Seq) })
	for _, i := range rng.Perm(len(refs)) {
		search.Add(trace(refs[i]))
	}
	for wanted := search.Wanted(); len(wanted) > 0; wanted = search.Wanted() {
		for _, ref := range wanted {
			search.Reconsider(trace(ref))
		}
	}
	found, e := search.Take()
	return search, found, e
}

// expect fails unless exactly the customer's messages were found.
func (s *store) expect(t *testing.T, found []finder.Trace, customer string) {
	t.Helper()
	for ref, m := range s.msgs {
		if got := slices.ContainsFunc(found, func(t finder.Trace) bool { return t.Ref == ref }); got != (s.whose[ref] == customer) {
			t.Fatalf("found is %t for a message of %q: %s %s", got, s.whose[ref], m.Subject, m.Data)
		}
	}
}

func TestSearchFindsAllOfHersAndNothingElse(t *testing.T) {
	t.Parallel()
	for seed := range uint64(18) {
		rng, s := rand.New(rand.NewPCG(seed, 1)), newStore()
		mode := []events.ScopeMode{events.ScopeSeat, events.ScopeSender, events.ScopeConversation}[seed%3]
		for i := range 12 {
			who := fmt.Sprint("chat:customer", i%3)
			conversation, chain := fmt.Sprint(who, "/", rng.IntN(2)), fmt.Sprint("chain", i)
			scope := mode.Of(events.Mail{Sender: who, Conversation: conversation}, nil)
			s.turn(who, "support", fmt.Sprint("m", i), who, conversation, scope, chain)
			for hop := range rng.IntN(3) {
				s.turn(who, fmt.Sprint("colleague", hop), fmt.Sprint("m", i), "support", "", []string{"", scope}[rng.IntN(2)], chain)
			}
			if scope != "" { // its turn is long gone
				s.note(who, "colleague0", fmt.Sprint("old", i), events.Origin{By: events.ByTurn, WorkKey: fmt.Sprint("gone", i), Scope: scope})
			}
			w, err := events.EncodeMail(searchSubjects, events.Mail{
				Handle: "night", Mailbox: events.Inbox, ID: fmt.Sprint("w", i), Type: "t", Source: "support", Data: []byte("1"), Baggage: events.Baggage{Chain: chain},
			}, "1")
			s.put(who, events.StreamMail, w, err)
		}
		const her = "chat:customer0"
		_, found, e := s.search(t, rng, nil, events.EraseSender, her)
		s.expect(t, found, her)
		if record, _ := json.Marshal(e); strings.Contains(string(record), "customer") {
			t.Fatalf("the event names her: %s", record)
		}

		// The driver dies after some removals, and the completions, or the records too, have expired.
		maps.DeleteFunc(s.msgs, func(ref finder.Ref, _ events.Message) bool {
			return ref.Stream == events.StreamWork || ref.Stream == events.StreamTurns && seed%2 == 0
		})
		for _, trace := range found {
			if delete(s.msgs, trace.Ref); rng.IntN(8) == 0 || seed == 2 {
				_, left, _ := s.search(t, rng, erasure.Split(e), events.EraseSender, her)
				s.expect(t, left, her)
			}
		}
	}
}

func TestSearchLeavesWhatOthersShare(t *testing.T) {
	t.Parallel()
	s := newStore()
	const her, him, thread = "slack:U1", "slack:U2", "conversation:thread"
	hers, his := s.turn(her, "support", "1", her, "thread", thread, "a"), s.turn(him, "support", "2", him, "thread", thread, "b")
	for ref, m := range s.msgs { // one session has the turns of both
		if strings.Contains(m.Subject, ".sessions.") {
			s.whose[ref] = her
		}
	}
	both := events.Origin{By: events.ByReflection, From: []events.RowID{hers, his}, Scope: thread}
	s.note("", "support", "from both", both)
	summary := events.EpisodeRecorded{Outcome: "done", Summary: &events.EpisodeSummary{Turns: 2, Members: "m", Contacts: map[string]int{her: 1, him: 1}}}
	summary.RowBody = row("support", summary.Work(), events.Origin{By: events.ByLearning, Scope: events.MixedScope})
	s.add("", events.StreamMemories, summary)
	s.add(her, events.StreamMemories, events.PersonLearned{RowBody: row("sales", her, events.Origin{By: events.ByTurn}), Person: her})
	s.note("", "support", "an operator of her name", events.Origin{By: events.ByPerson, Who: her})
	s.note(him, "support", "he has used her mail's id again", events.Origin{By: events.ByTurn, WorkKey: "work-1", Who: him})

	search, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, her)
	s.expect(t, found, her)
	want := []string{"support/" + string(events.IDOf(summary)), "support/" + string(events.NewRowID(events.KindNote, events.Scoped(thread, "from both")))}
	if got := search.Shared(); !slices.Equal(got, want) {
		t.Errorf("shared: %q, want %q", got, want)
	}
}

// Her mail and his are in one turn that has not ended. His must run again.
func TestSearchSparesTheRestOfARunningBatch(t *testing.T) {
	t.Parallel()
	s := newStore()
	const her, him = "slack:U1", "slack:U2"
	var chains []string
	for _, who := range []string{her, him} {
		m := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: "of " + who, Type: "t", Sender: who, Data: []byte("1")}
		w, err := events.EncodeMail(searchSubjects, m, "1")
		s.put(who, events.StreamMail, w, err)
		chains = append(chains, m.ChainAt(uint64(len(s.msgs))))
		s.group(who, "attachments", "support", "", m.ID)
	}
	s.add(her, events.StreamTurns, events.TurnRecorded{Handle: "support", Thread: "t", Work: "w", Part: events.PartSteps, TurnAttempt: events.TurnAttempt{
		Run: "r", Epoch: 1, Owner: "a:00000000", WorkKey: "w", EventIDs: []string{"of " + her, "of " + him}, Sender: her, Others: []string{him}, Chains: chains,
	}})
	_, found, e := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, her)
	if s.expect(t, found, her); !slices.Equal(e.Chains, []string{events.ChainToken(chains[0])}) {
		t.Errorf("chains: %q", e.Chains)
	}
}

func TestDigestsNeedTheKey(t *testing.T) {
	t.Parallel()
	digest := searchKey.Digest(events.EraseSender, "email:ada@example.org")
	for name, same := range map[string]bool{"Ada@Example.org": true, "EMAIL:ada@example.org": true, "chat:ada@example.org": false, "ada": false} {
		if got := searchKey.Digest(events.EraseSender, name) == digest; got != same {
			t.Errorf("%s: the same is %t", name, got)
		}
	}
	if finder.Key("another").Digest(events.EraseSender, "email:ada@example.org") == digest {
		t.Error("another key gives the same digest")
	}
	once := searchKey.Forgotten("sender:email:ada@example.org")
	if once != "forgotten:"+digest || searchKey.Forgotten(once) != once || searchKey.Forgotten("") != "" {
		t.Errorf("a tombstone has the scope %q", once)
	}
}

func TestSplitLosesNothing(t *testing.T) {
	t.Parallel()
	var e, joined events.ErasureFound
	for i := range 30_000 {
		e.Mail, e.Work = append(e.Mail, events.MailToken(strings.Repeat("s", 63), fmt.Sprint(i))), append(e.Work, events.RowKey(fmt.Sprint(i)))
	}
	for _, part := range erasure.Split(e) {
		if data, _ := json.Marshal(part); len(data) > 900<<10 {
			t.Fatalf("a part has %d bytes", len(data))
		}
		joined.Mail, joined.Work = append(joined.Mail, part.Mail...), append(joined.Work, part.Work...)
	}
	if !slices.Equal(joined.Mail, e.Mail) || !slices.Equal(joined.Work, e.Work) {
		t.Error("the parts differ from the whole")
	}
}

func FuzzTraceOf(f *testing.F) {
	s := newStore()
	s.turn("", "support", "1", "chat:ada", "c", "sender:chat:ada", "chain")
	for _, m := range s.msgs {
		f.Add(string(m.Stream), m.Subject, m.Header.Get(events.HeaderType), m.Data)
	}
	f.Fuzz(func(t *testing.T, stream, subject, name string, data []byte) {
		set := finder.NewSet(searchKey, nil)
		h := events.Header{}
		for key, value := range map[string]string{events.HeaderType: name, events.HeaderVersion: "1", events.HeaderID: "1", events.HeaderTime: "2026-01-01T00:00:00Z"} {
			h.Set(key, value)
		}
		trace, _ := set.TraceOf(searchSubjects, events.Message{Stream: events.Stream(stream), Seq: 1, Subject: subject, Header: h, Data: data})
		search := finder.NewSearch(set, events.EraseSender, "no digest")
		search.Add(trace)
		if found, _ := search.Take(); len(search.Wanted())+len(found) > 0 {
			t.Error("a message belongs to nobody's erasure")
		}
	})
}
