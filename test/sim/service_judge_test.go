package sim_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

// A visit tells a service of one conversation. Each thing happens a second after the one before.
type visit struct {
	*service
	desk
	now  time.Time
	left []string
}

func (v *visit) next() time.Time {
	v.now = v.now.Add(time.Second)
	return v.now
}

func (v *visit) writes(id, sender string) {
	m := events.Mail{Handle: v.seat, Conversation: v.conversation, ID: id, Type: events.TaskAssigned, Sender: sender, Data: []byte(markerOf(v.seat, id))}
	v.mailed(m, 1, v.next())
}

// answers completes a mail with a reply, and returns the post that is due.
func (v *visit) answers(id, kind string) arrival {
	text := v.compose(v.desk, "reply", len(v.replies), v.next())
	v.logged(events.TurnCompleted{Handle: v.seat, EventID: id, EventIDs: []string{id}, Reply: []byte(text)}, v.next())
	return arrival{slackPost: slackPost{id, kind}, text: text}
}

func (v *visit) agent(id string) arrival { return v.answers(id, channel.KindReply) }
func (v *visit) person() arrival         { return v.answers("r", channel.KindPerson) }
func (v *visit) gets(a arrival)          { v.received(v.channel(), a) }
func (v *visit) orders()                 { v.called(outsideCall{mailKey{v.seat, "w1"}, v.next()}) }

func (v *visit) refuses(a arrival) {
	a.refused = true
	v.gets(a)
}

func (v *visit) suspends() {
	v.logged(events.TurnCompleted{Handle: v.seat, EventID: "w1", Next: "job"}, v.next())
}

func (v *visit) tells(b brief) {
	b.desk = v.desk
	b.asked = v.next()
	b.told = v.next()
	v.briefed(b)
}

func (v *visit) erases(sender string) {
	v.logged(events.ErasureRequested{Reason: v.request(target{events.EraseSender, sender})}, v.next())
	v.logged(events.ErasureCompleted{}, v.next())
}

// sharesTurn has one turn complete Kim's message and one of Lee's.
func (v *visit) sharesTurn() {
	v.writes("w2", "lee")
	v.completes("", "w1", "w2")
}

func (v *visit) completes(next string, ids ...string) {
	for _, id := range ids {
		v.logged(events.TurnCompleted{Handle: v.seat, EventID: id, EventIDs: ids, Next: next}, v.next())
	}
}

func (v *visit) apologizes() {
	v.gets(arrival{slackPost: slackPost{"apology-1", channel.KindApology}, at: v.next()})
}

// losesReply erases a person's reply to a shared turn, and apologizes for the answer with an id.
func (v *visit) losesReply(id string) {
	v.sharesTurn()
	v.apologizes()

	chain := events.Mail{Handle: v.seat, ID: "w2"}.ChainAt(1)
	v.replies["lost"] = &reply{desk: v.desk, accepted: true, chain: chain, ids: []string{"job.1.reply"}}
	v.erases("kim")

	apology := job.Apology(v.seat, id, "", "", events.Baggage{})
	v.gets(arrival{slackPost: slackPost{apology.ID, channel.KindApology}, at: v.next()})
}

func (v *visit) keeps(id string) {
	data, _ := json.Marshal([]byte(markerOf(v.seat, id)))
	v.left = v.remnants("a job", string(data))
}

func (v *visit) episode(id string) events.EpisodeRecorded {
	return events.EpisodeRecorded{RowBody: events.RowBody{Handle: v.seat}, Conversation: v.conversation, EventIDs: []string{id}}
}

// visits each begin with the message w1 of Kim.
var visits = map[string]struct {
	tell func(v *visit)
	want string // in the first fault; "" for none
}{
	"a delivered answer":       {func(v *visit) { v.gets(v.agent("w1")) }, ""},
	"an unsent answer":         {func(v *visit) { v.agent("w1") }, "got no answer"},
	"a refused answer":         {func(v *visit) { v.refuses(v.agent("w1")) }, ""},
	"the answer of a resume":   {func(v *visit) { v.suspends(); v.gets(v.agent("job")) }, ""},
	"a notice":                 {func(v *visit) { v.gets(v.answers("w1", channel.KindNotice)) }, "got no answer"},
	"a person's reply":         {func(v *visit) { v.gets(v.person()) }, ""},
	"a person's refused reply": {func(v *visit) { v.refuses(v.person()) }, "got no answer"},
	"a person's unsent reply":  {func(v *visit) { v.accepted(v.person().text); v.erases("lee") }, "has no post"},
	"a person's earlier reply": {func(v *visit) { v.gets(v.person()); v.writes("w2", "kim") }, "message w2"},

	"a held reply kept from a person": {func(v *visit) {
		held := v.agent("w1")
		v.tells(brief{})
		held.at = v.next()
		v.gets(held)
	}, "was not told of"},

	"a reply twice":    {func(v *visit) { a := v.person(); v.gets(a); v.gets(a) }, "posted twice"},
	"replies in order": {func(v *visit) { v.gets(v.person()); v.gets(v.agent("w1")) }, ""},
	"replies out of order": {func(v *visit) {
		first := v.person()
		v.gets(v.agent("w1"))
		v.gets(first)
	}, "was overtaken"},

	"a call that is named":      {func(v *visit) { v.orders(); v.tells(brief{calls: 1}); v.gets(v.person()) }, ""},
	"a call of finished work":   {func(v *visit) { v.orders(); v.gets(v.agent("w1")); v.tells(brief{}) }, ""},
	"a call kept from a person": {func(v *visit) { v.orders(); v.tells(brief{}) }, "took it was told of 0 calls"},
	"a call of suspended work":  {func(v *visit) { v.orders(); v.suspends(); v.tells(brief{}) }, "took it was told of 0 calls"},
	"a call kept from a turn":   {func(v *visit) { v.orders(); v.tells(brief{mail: []string{"w1"}}) }, "[w1] was told of 0 calls"},
	"a call that is forgotten":  {func(v *visit) { v.orders(); v.logged(v.episode("w1"), v.next()) }, "lacks 1 calls"},
	"a made call that waits": {func(v *visit) {
		v.logged(events.JobRecorded{Key: "k", Spent: true}, v.next())
		v.tells(brief{waiting: []string{"job-k"}})
	}, "job-k waits"},

	"an erasure":                    {func(v *visit) { v.erases("kim"); v.erased(v.episode("w1")) }, ""},
	"an erasure without an end":     {func(v *visit) { v.logged(events.ErasureRequested{}, v.next()) }, "is not complete"},
	"an erased message is left":     {func(v *visit) { v.erases("kim"); v.keeps("w1") }, "is still in a job"},
	"another customer is erased":    {func(v *visit) { v.erases("lee"); v.erased(v.episode("w1")) }, "nobody had asked"},
	"a shared answer is lost":       {func(v *visit) { v.sharesTurn(); v.erases("kim") }, "message w2"},
	"it leaves an apology":          {func(v *visit) { v.sharesTurn(); v.erases("kim"); v.apologizes() }, ""},
	"she returns, and is kept":      {func(v *visit) { v.erases("kim"); v.writes("w2", "kim"); v.gets(v.agent("w2")); v.keeps("w2") }, ""},
	"she returns, and is erased":    {func(v *visit) { v.erases("kim"); v.writes("w2", "kim"); v.erased(v.episode("w2")) }, "nobody had asked"},
	"she returns, and is not heard": {func(v *visit) { v.erases("kim"); v.writes("w2", "kim") }, "message w2"},

	"a reply leaves an apology":  {func(v *visit) { v.losesReply("job.1.reply") }, ""},
	"the apology is for another": {func(v *visit) { v.losesReply("w2") }, "has no post"},
	"one apology for two answers": {func(v *visit) {
		v.sharesTurn()
		v.writes("w3", "kim")
		v.writes("w4", "lee")
		v.completes("", "w3", "w4")
		v.erases("kim")
		v.apologizes()
	}, "message w2"},
	"a call is kept from a person before an erasure": {func(v *visit) {
		v.writes("w2", "lee")
		v.orders()
		v.completes("job", "w1", "w2")
		v.tells(brief{})
		v.erases("lee")
	}, "was told of 0 calls"},
}

// TestJudgeOfService proves that each check of how customers are served can fail, and allows what is right.
func TestJudgeOfService(t *testing.T) {
	for name, story := range visits {
		t.Run(name, func(t *testing.T) {
			v := &visit{service: newService(), desk: desk{"dev", "T1"}}
			v.writes("w1", "kim")
			story.tell(v)

			first := slices.Concat(v.left, v.faults(), v.owed(), []string{""})[0]
			if (first == "") != (story.want == "") || !strings.Contains(first, story.want) {
				t.Errorf("it found %q, want %q", first, story.want)
			}
		})
	}
}
