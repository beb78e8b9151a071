package job_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// takenBy returns ada's taking of a conversation. It is an escalation if by is "".
func takenBy(by string) job.Record {
	return job.NewTaking("dev", "k", "c", job.Customer{Sender: "kim", Baggage: events.Baggage{ReplyTo: "chat:kim"}}, "ada", by, now)
}

// mailAt returns the mail that was first stored at a position.
func mailAt(seq uint64) events.JobMessage {
	return events.JobMessage{ID: fmt.Sprint("m", seq), Seq: seq, At: now}
}

// copyAt returns that mail as it is stored again at another position.
func copyAt(first, seq uint64) events.JobMessage {
	m := mailAt(first)
	m.Seq = seq
	return m
}

func keeping(j job.Record, mail ...events.JobMessage) job.Record {
	for _, m := range mail {
		j, _, _ = job.Keep(j, m)
	}
	return j
}

// replied returns j with a reply that is delivered.
func replied(j job.Record, mailEnd uint64) job.Record {
	j = replying(j, mailEnd)
	j, _ = job.Performed(j, job.Effect{Kind: job.PostReply, N: j.Taking.Count})
	return j
}

// refused returns j with its newest reply given up.
func refused(j job.Record) job.Record {
	j, _ = job.GivenUp(j, job.Effect{Kind: job.PostReply, N: j.Taking.Count})
	return j
}

func replying(j job.Record, mailEnd uint64) job.Record {
	j, _ = job.AddReply(j, events.JobMessage{ID: job.NextReplyID(j), By: "ada", At: now}, mailEnd)
	return j
}

func returned(j job.Record) job.Record { return job.Return(j, "", now) }

// resentUpTo records that the mail which is due is in the inbox again.
func resentUpTo(j job.Record, position uint64) job.Record {
	j, _ = job.Resent(j, j, job.Due(j)[0], position)
	return j
}

func settled(j job.Record) job.Record {
	for _, e := range job.Owed(j) {
		j, _ = job.Performed(j, e)
	}
	return j
}

func listed(effects []job.Effect) string {
	var all []string
	for _, e := range effects {
		all = append(all, fmt.Sprint(e.Kind, e.N))
	}
	return strings.Join(all, " ")
}

func TestWhatATakingOwes(t *testing.T) {
	acted := mailAt(1)
	acted.Acted = true
	talk := keeping(replying(replying(keeping(takenBy("ada"), mailAt(1)), 1), 1), mailAt(2), mailAt(3))
	lapsed := job.Lapse(keeping(settled(takenBy("")), mailAt(1)), "1h", now)
	stuck := job.Stick(lapsed, "", now)
	for name, c := range map[string]struct {
		j         job.Record
		owed, due string
	}{
		"mail waits for the person":           {keeping(takenBy("ada"), mailAt(1)), "", ""},
		"an escalation tells the customer":    {takenBy(""), "post0", "post0"},
		"replies leave in order":              {talk, "reply2 reply3", "reply2"},
		"mail waits for them after a return":  {returned(talk), "reply2 reply3", "reply2"},
		"a refused reply answers nothing":     {returned(refused(replying(keeping(takenBy("ada"), mailAt(1)), 1))), "transcribe2 resend1", "transcribe2"},
		"an escalation waits for its reply":   {returned(replying(settled(takenBy("")), 0)), "reply1", "reply1"},
		"and resumes if that is refused":      {settled(refused(returned(replying(settled(takenBy("")), 0)))), "wake1", "wake1"},
		"and else ends":                       {settled(settled(returned(replying(settled(takenBy("")), 0)))), "", ""},
		"the history comes before the inbox":  {returned(keeping(replied(keeping(takenBy("ada"), mailAt(5)), 4), mailAt(3))), "transcribe2 transcribe3 resend1", "transcribe2"},
		"a stopped turn's mail goes first":    {returned(keeping(takenBy("ada"), mailAt(2), mailAt(1))), "resend2 resend1", "resend2"},
		"mail that may have acted never runs": {returned(keeping(takenBy("ada"), acted)), "transcribe1", "transcribe1"},
		"nor does that of a removed seat":     {job.End(keeping(takenBy("ada"), mailAt(1)), events.JobSeatRemoved, "", now), "transcribe1", "transcribe1"},
		"a lapse is told before its mail":     {lapsed, "wake1", "wake1"},
		"unless that is stuck":                {stuck, "post0 resend1", "post0 resend1"},
		"a quiet end":                         {returned(settled(replied(takenBy(""), 0))), "", ""},
		"an erased customer gets no reply":    {erased(talk), "transcribe2 transcribe3 resend1 resend4 resend5", "transcribe2"},
		"a deferred job is not woken":         {job.Defer(job.Record{Kind: events.JobApproval}, now), "", ""},
		"until it is ready again":             {job.Ready(job.Defer(job.Record{Kind: events.JobApproval}, now), now), "wake2", "wake2"},
		"a deferred escalation lets mail go":  {job.Defer(lapsed, now), "resend1", "resend1"},
	} {
		if owed, due := listed(job.Owed(c.j)), listed(job.Due(c.j)); owed != c.owed || due != c.due {
			t.Errorf("%s: owes %q, of which %q is due; want %q and %q", name, owed, due, c.owed, c.due)
		}
		if got := job.Untranscribed(c.j); got != (strings.Contains(c.owed, "transcribe") || strings.Contains(c.owed, "reply")) {
			t.Errorf("%s: Untranscribed is %t", name, got)
		}
	}
}

func erased(j job.Record) job.Record {
	j, _ = job.Erase(j, now)
	return j
}

func TestErasingAnEndedTakingWithdrawsItsReply(t *testing.T) {
	j := returned(replying(takenBy("ada"), 0))
	j.Conversation = ""
	j, changed := job.Erase(j, now)
	if _, again := job.Erase(j, now); !changed || again || listed(job.Owed(j)) != "transcribe1" {
		t.Errorf("changed: %t, then %t; it owes %q", changed, again, listed(job.Owed(j)))
	}
}

func TestClaimant(t *testing.T) {
	answered := settled(returned(replied(takenBy("ada"), 5)))
	resending := returned(keeping(takenBy("ada"), mailAt(1), mailAt(2)))
	resent := resentUpTo(resentUpTo(resending, 10), 20)
	for name, c := range map[string]struct {
		j                 job.Record
		m                 events.JobMessage
		stopped           bool
		claimed, repeated bool
	}{
		"a person has it":                    {j: takenBy("ada"), m: mailAt(1), claimed: true},
		"she has it, and this mail":          {j: keeping(takenBy("ada"), mailAt(1)), m: copyAt(1, 2), claimed: true, repeated: true},
		"answered before it was read":        {j: answered, m: mailAt(5), claimed: true},
		"written after the answer":           {j: answered, m: mailAt(6)},
		"its turn was stopped":               {j: answered, m: mailAt(6), stopped: true, claimed: true},
		"kept mail is on its way":            {j: resending, m: mailAt(9), claimed: true},
		"the original is read again":         {j: resending, m: mailAt(1), claimed: true, repeated: true},
		"the copy is read before its record": {j: resending, m: copyAt(1, 10)},
		"a repeat of mail that is not due":   {j: resending, m: copyAt(2, 9), claimed: true, repeated: true},
		"a repeat before the previous copy":  {j: resentUpTo(resending, 10), m: copyAt(2, 9), claimed: true, repeated: true},
		"the same, read after its own":       {j: resent, m: copyAt(2, 9), claimed: true, repeated: true},
		"a repeat of mail that was answered": {j: settled(returned(replied(keeping(takenBy("ada"), mailAt(1)), 1))), m: copyAt(1, 9), claimed: true, repeated: true},
		"the copy":                           {j: resent, m: copyAt(2, 20)},
		"the copy, behind answered mail":     {j: resentUpTo(returned(keeping(settled(replied(keeping(takenBy("ada"), mailAt(1)), 1)), mailAt(2))), 10), m: copyAt(2, 10)},
		"stored before the last copy":        {j: resent, m: mailAt(15), claimed: true},
		"stored after the last copy":         {j: resent, m: mailAt(21)},
	} {
		all := []*job.Record{&c.j}
		c.m.Place = job.FirstPlace(all, c.m.ID)
		claimed := job.Claimant(all, c.m, c.stopped) != nil
		if _, added, _ := job.Keep(c.j, c.m); claimed != c.claimed || added == c.repeated {
			t.Errorf("%s: claimed is %t, and Keep adds it: %t", name, claimed, added)
		}
	}
}

func TestACopyWaitsForEarlierMailOfAnotherTaking(t *testing.T) {
	earlier, own := returned(keeping(takenBy("ada"), mailAt(1))), resentUpTo(returned(keeping(takenBy("ada"), mailAt(2))), 20)
	for name, c := range map[string]struct {
		earlier job.Record
		waits   bool
	}{
		"it is not sent yet":    {earlier, true},
		"it was sent behind it": {resentUpTo(earlier, 21), true},
		"it was sent before it": {resentUpTo(earlier, 19), false},
	} {
		m := copyAt(2, 20)
		m.Place = 2
		if got := job.Claimant([]*job.Record{&own, &c.earlier}, m, false); (got != nil) != c.waits || got == &own {
			t.Errorf("%s: it is claimed by %+v", name, got)
		}
	}
}

func TestACopyThatWasOvertakenIsSentAgain(t *testing.T) {
	then := returned(keeping(takenBy("ada"), mailAt(5)))
	acted := mailAt(6)
	acted.Acted = true
	transcribed, _ := job.Performed(keeping(then, acted), job.Effect{Kind: job.Transcribe, N: 2})
	retried := then
	retried.Round++
	for name, c := range map[string]struct {
		j    job.Record
		done bool
	}{
		"nothing has changed":       {then, true},
		"newer mail":                {keeping(then, mailAt(6)), true},
		"older mail":                {keeping(then, mailAt(4)), false},
		"older mail, sent by now":   {resentUpTo(keeping(then, mailAt(4)), 9), false},
		"a message for the history": {transcribed, false},
		"another round":             {retried, false},
		"it is recorded already":    {resentUpTo(then, 9), false},
	} {
		if _, done := job.Resent(c.j, then, job.Effect{Kind: job.Resend, N: 1}, 10); done != c.done {
			t.Errorf("%s: done is %t", name, done)
		}
	}
}

func TestAReplyAnswersOnlyEarlierMailOfATakenConversation(t *testing.T) {
	late := mailAt(2)
	late.At = now.Add(time.Second) // by the broker's clock
	j := replied(keeping(takenBy("ada"), mailAt(1), late), 1)
	if first, second := job.Message(j, 1), job.Message(j, 2); first.AnsweredBy != job.Message(j, 3).ID || first.By != "ada" || !job.Unanswered(second) {
		t.Errorf("the mail is %+v and %+v", first, second)
	}
	if reply := job.Message(j, 3); !reply.At.After(late.At) {
		t.Errorf("the reply of %s is before the mail of %s", reply.At, late.At)
	}
	if again := replied(j, 2); job.Message(again, 1).AnsweredBy != job.Message(j, 3).ID || !job.Unanswered(job.Message(j, 2)) {
		t.Error("a second reply has changed the first one's mail, or the earlier record")
	}
	if note := replied(returned(keeping(takenBy("ada"), mailAt(1))), 1); note.Taking.Answer.ID != "" || !job.Unanswered(job.Message(note, 1)) {
		t.Error("a reply that leaves the conversation with the agent has answered mail")
	}
}

func TestAnswerEarlier(t *testing.T) {
	own := replied(takenBy("ada"), 9)
	lapsed := job.Lapse(keeping(settled(takenBy("")), mailAt(1)), "1h", now)
	for name, c := range map[string]struct {
		j       job.Record
		changed bool
		owed    string
	}{
		"a lapsed escalation":  {lapsed, true, "transcribe1"},
		"one without mail":     {job.Lapse(settled(takenBy("")), "1h", now), true, ""},
		"a stuck one":          {job.Stick(lapsed, "", now), true, "transcribe1"},
		"mail on its way back": {returned(keeping(takenBy("ada"), mailAt(1))), true, "transcribe1"},
		"a finished taking":    {j: settled(returned(keeping(takenBy("ada"), mailAt(1))))},
		"the reply's own":      {j: settled(own)},
		"a later escalation":   {j: settled(job.NewTaking("dev", "l", "c", job.Customer{}, "ada", "", now.Add(time.Second)))},
		"a job that is gone":   {},
	} {
		j, changed := job.AnswerEarlier(c.j, own.Taking.Answer, now)
		if owed := listed(job.Owed(j)); changed != c.changed || owed != c.owed || changed && job.Open(j) {
			t.Errorf("%s: changed is %t; it is %s, and owes %q", name, changed, j.State, owed)
		}
	}
}

func TestOnlyAnUnansweredEscalationLapsesAndCounts(t *testing.T) {
	byTool := takenBy("")
	byTool.Mail = []events.JobMail{{EventIDs: []string{"m"}}}
	for name, c := range map[string]struct {
		j                      job.Record
		waits, button, resumes bool
	}{
		"the button":       {takenBy(""), true, true, true},
		"the agent's tool": {byTool, true, false, true},
		"answered":         {j: replied(takenBy(""), 0)},
		"being answered":   {j: replying(takenBy(""), 0), resumes: true},
		"a refused reply":  {refused(replying(takenBy(""), 0)), true, true, true},
		"given to her":     {j: takenBy("bob")},
		"taken":            {j: takenBy("ada")},
		"cancelled":        {j: job.End(takenBy(""), events.JobCancelled, "", now)},
	} {
		overdue, counts, button := job.Overdue(c.j, time.Hour, now.Add(time.Hour)), job.Counts(c.j), job.AskedByButton(c.j)
		if overdue != c.waits || counts != c.waits || button != c.button || job.Overdue(c.j, time.Hour, now.Add(time.Minute)) {
			t.Errorf("%s: overdue is %t, counts %t, by the button %t", name, overdue, counts, button)
		}
		if back := job.Lapse(c.j, "1h", now); job.Taken(c.j) && (job.Taken(back) || job.Open(back) != c.resumes) {
			t.Errorf("%s: after its return it is %s", name, back.State)
		}
	}
}

func TestATakingIsOnlyCancelledOrRetried(t *testing.T) {
	for _, verb := range []job.Verb{job.Answer, job.Approve, job.Change, job.Deny} {
		_, changed, err := job.Decide(takenBy(""), job.Decision{Verb: verb, By: "ada", Text: "{}"}, false, now)
		if changed || !errcode.Is(err, errcode.WrongState) || !strings.Contains(err.Error(), "tenure conversation reply") {
			t.Errorf("%s: changed is %t; %v", verb, changed, err)
		}
	}
	j, _, err := job.Decide(keeping(takenBy("ada"), mailAt(1)), job.Decision{Verb: job.Cancel, By: "bob"}, false, now)
	if owed := listed(job.Owed(j)); err != nil || owed != "resend1" {
		t.Errorf("a cancelled taking owes %q; %v", owed, err)
	}
}

func TestKeptMailIsBounded(t *testing.T) {
	large, full := mailAt(1), takenBy("ada")
	large.Size = job.MaxKeptBytes + 1
	for seq := range uint64(job.MaxKept) {
		full = keeping(full, mailAt(seq+1))
	}
	for name, c := range map[string]struct {
		j    job.Record
		m    events.JobMessage
		want error
	}{
		"one mail always fits": {takenBy("ada"), large, nil},
		"too many bytes":       {keeping(takenBy("ada"), large), mailAt(2), job.ErrFull},
		"too many messages":    {full, mailAt(999), job.ErrFull},
		"a repeat":             {full, copyAt(job.MaxKept, 999), nil},
		"after an answer":      {settled(replied(full, 998)), mailAt(999), nil},
	} {
		if _, _, err := job.Keep(c.j, c.m); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestOnlyFinishedMessagesMakeRoom(t *testing.T) {
	j, err := takenBy("ada"), error(nil)
	for n := 0; err == nil && n < 1000; n++ {
		j, err = job.AddReply(j, events.JobMessage{}, 0)
	}
	if !errors.Is(err, job.ErrFull) || job.Message(j, 1).N != 1 {
		t.Fatalf("%d replies wait to be posted; %v", j.Taking.Count, err)
	}
	j.Taking.Messages[0].Done, j.Taking.Messages[0].Posted = false, true // the history lacks it
	j, _ = job.Performed(j, job.Effect{Kind: job.PostReply, N: 2})
	j, _ = job.Performed(j, job.Effect{Kind: job.Transcribe, N: 2})
	if j, err = job.AddReply(j, events.JobMessage{}, 0); err != nil || job.Message(j, 1).N != 1 || job.Message(j, 2).N != 0 {
		t.Errorf("the posted reply has not made room: %v", err)
	}
}

func TestAFullTakingFitsOneMessageOfTheBroker(t *testing.T) {
	j, id, text := takenBy("ada"), strings.Repeat(`"`, events.MaxMailID-3), strings.Repeat(`"`, events.MaxMailText)
	for n := range uint64(300) {
		j = keeping(j, events.JobMessage{ID: fmt.Sprint(id, n), Seq: math.MaxInt64 + n, At: now, Sender: text, Chain: text, Body: job.Text("secret")})
		if n%job.MaxKept == job.MaxKept-1 {
			j = settled(replied(j, math.MaxInt64+n))
		}
	}
	j.Brief = job.Text("short")
	stored, parts := job.Split(j)
	if len(stored.Brief.Parts) > 0 {
		t.Error("a short value has left the record")
	}
	data, err := json.Marshal(stored)
	if err != nil || len(data) > 1<<19 || j.Taking.Count != 303 {
		t.Errorf("after %d messages the record has %d bytes; %v", j.Taking.Count, len(data), err)
	}
	inline := func(m events.JobMessage) bool { return len(m.Body.Bytes) > 0 }
	if len(parts) == 0 || slices.ContainsFunc(job.Messages(stored), inline) || !slices.ContainsFunc(job.Messages(j), inline) {
		t.Error("Split has left a message in the record, or has changed its argument")
	}
}

func TestNewest(t *testing.T) {
	seen := func(sender, name, to, chain string, minute time.Duration) job.Customer {
		return job.Customer{Sender: sender, Name: name, Baggage: events.Baggage{ReplyTo: to, Chain: chain}, At: now.Add(minute * time.Minute)}
	}
	kim, lee := seen("kim", "Kim", "a", "1", 1), seen("lee", "", "b", "2", 2)
	for name, c := range map[string]struct {
		all  []job.Customer
		want job.Customer
	}{
		"the newest address":              {[]job.Customer{kim, lee, kim}, lee},
		"an address of unknown age":       {[]job.Customer{seen("ops", "", "", "3", 3), kim}, kim},
		"one chain of two senders":        {[]job.Customer{kim, seen("lee", "", "", "1", 2)}, kim},
		"a newer address without a chain": {[]job.Customer{seen("kim", "", "a", "", 2), seen("lee", "", "b", "", 1)}, seen("kim", "", "a", "", 2)},
		"newer mail without one":          {[]job.Customer{kim, seen("ops", "", "", "3", 3)}, kim},
		"no address, but a chain":         {[]job.Customer{{}, seen("kim", "", "", "1", 1), seen("lee", "", "", "2", 2)}, seen("kim", "", "", "1", 1)},
		"a person's reply to someone":     {[]job.Customer{seen("", "", "a", "1", 3), lee, kim}, seen("kim", "Kim", "a", "1", 3)},
	} {
		if got := job.Newest(c.all); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAReplyGoesToTheNewestMessageWithAnAddress(t *testing.T) {
	first, second := mailAt(1), mailAt(2)
	first.Addressed, second.Addressed = true, true
	stopped := mailAt(4) // kept late
	stopped.Addressed, stopped.At = true, second.At.Add(-time.Second)
	if m, _ := job.Addressee(keeping(takenBy("ada"), second, stopped)); m.ID != second.ID {
		t.Errorf("the reply goes to the sender of %s", m.ID)
	}
	if m, _ := job.Addressee(keeping(takenBy("ada"), first, second, mailAt(3))); m.ID != second.ID {
		t.Errorf("it goes to %q", m.ID)
	}
}

func TestSinceWhenThePersonOwesAnAnswer(t *testing.T) {
	late := mailAt(2)
	late.At = now.Add(time.Minute)
	for name, c := range map[string]struct {
		j     job.Record
		since time.Time
		kept  []string
	}{
		"she took it herself": {j: takenBy("ada")},
		"it was given to her": {j: takenBy("bob"), since: now},
		"she has replied":     {j: replied(keeping(takenBy(""), mailAt(1)), 1)},
		"mail since":          {keeping(replied(keeping(takenBy(""), mailAt(1)), 1), late, mailAt(3)), late.At, []string{"m2", "m3"}},
		"it has returned":     {j: returned(keeping(takenBy("bob"), mailAt(1)))},
	} {
		if s := job.Summarize(c.j, "").Taking; !s.WaitingSince.Equal(c.since) || !slices.Equal(s.Kept, c.kept) {
			t.Errorf("%s: got %+v", name, s)
		}
	}
}

func TestADeferredSandboxHoldsNobody(t *testing.T) {
	_, _, running := fresh()
	done := job.Finish(running, job.Exit{Outcome: events.JobDone}, now)
	if !job.Holds(done) || job.Holds(job.Defer(done, now)) {
		t.Errorf("it holds its seat: %t, and when deferred: %t", job.Holds(done), job.Holds(job.Defer(done, now)))
	}
}

func TestOtherJobsAreNoTakings(t *testing.T) {
	question, _, _ := fresh()
	if job.Taken(question) || job.Summarize(question, "").Taken() || job.AskedByButton(question) || !job.Counts(question) {
		t.Error("a question passes for a taking")
	}
	if !job.Overdue(question, time.Hour, now.Add(time.Hour)) {
		t.Error("a question never lapses")
	}
	if _, changed := job.Rewind(question, 0); changed || job.Summarize(question, "").Record().Taking != nil {
		t.Error("a question has a taking")
	}
	if j := job.Summarize(takenBy("bob"), "").Record(); j.By != "bob" || j.Taking == nil {
		t.Errorf("a summary has lost who gave the conversation: %+v", j)
	}
	if !job.Summarize(takenBy("ada"), "").Taken() || job.Summarize(returned(takenBy("ada")), "").Taken() {
		t.Error("a summary does not say who has the conversation")
	}
}

func TestATakingForgetsThePositionsOfAnEarlierMAIL(t *testing.T) {
	j, _ := job.AddReply(job.NewTaking("dev", "k", "c", job.Customer{}, "ada", "ada", now), events.JobMessage{ID: "r", By: "ada"}, 50)
	for end, stale := range map[uint64]bool{49: true, 50: false} {
		got, changed := job.Rewind(j, end)
		got, _, _ = job.Keep(got, events.JobMessage{ID: "m", Seq: 3})
		if changed != stale || job.Unanswered(job.Message(settled(got), 2)) != stale {
			t.Errorf("with MAIL at %d, changed is %t and it has %+v", end, changed, got.Taking)
		}
	}
}

func TestIsReplyID(t *testing.T) {
	j := job.Record{Key: events.RowKey("j"), Taking: &events.JobTaking{}}
	for id, want := range map[string]bool{job.NextReplyID(j): true, job.FinishedID(j.ID()): false, "order.1.reply": false} {
		if job.IsReplyID(id) != want {
			t.Errorf("%s: want %t", id, want)
		}
	}
}

func TestASuccessorGoesOnWhereItsTakingIs(t *testing.T) {
	for _, j := range []job.Record{takenBy("bob"), takenBy(""), replied(keeping(takenBy(""), mailAt(1)), 1)} {
		next := job.Successor(j, job.Customer{Sender: "lee"})
		same := next.To == j.To && next.By == j.By && next.Since.Equal(j.Since) && next.Taking.Answer == j.Taking.Answer && job.Counts(next) == job.Counts(j)
		if !same || !job.Taken(next) || next.Key == j.Key || next.Sender != "lee" || len(job.Owed(next))+len(job.Messages(next)) > 0 {
			t.Errorf("%+v is followed by %+v", j, next)
		}
	}
}
