package repository

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// This file decides what the bot has answered. The forge outlasts a restore and a handle, which the event log does not.
// Time cannot tell, because a comment may be written while the work on an earlier one runs. See ADR 0131.

// Why a job is declined. Only the second is posted, since the first reply is there already.
const (
	whyAnswered      = "the bot has already answered this"
	whySeemsAnswered = "an earlier comment of the bot seems to answer this; if it does not, ask again in a new comment"
)

// maxAnswers bounds the bytes of the events in a marker, which must fit into what maxComment leaves of a comment.
const maxAnswers = 5000

// A reply is a comment of the bot with a marker.
type reply struct {
	marker
	text string
	at   time.Time
}

// is reports whether r is the post of that kind and id.
func (r reply) is(kind, id string) bool {
	return r.post == channel.Post{Seat: r.seat, Kind: kind, ID: id}.Key()
}

func mailOf(j job.Record) (ids []string) {
	for _, m := range j.Mail {
		ids = append(ids, m.EventIDs...)
	}
	return ids
}

// endedBy returns the job whose last word a post is, or nil. Other posts answer nothing: parked mail can be replayed, a stuck
// job can be retried, and what a retired seat has left undone is for its successor.
func endedBy(p channel.Post, jobs []*job.Record) *job.Record {
	for _, j := range jobs {
		if p.ID == job.FinishedID(j.ID()) && j.Kind == events.JobSandbox && j.End != events.JobSeatRemoved {
			return j
		}
	}
	return nil
}

// answersOf returns the events that the last word of j answers.
func answersOf(j job.Record, at address) (answers []string) {
	room := maxAnswers
	for _, id := range mailOf(j) {
		if event := at.eventOf(id); event != "" && len(event) < room {
			answers = append(answers, event)
			room -= len(event) + 1
		}
	}

	return answers
}

// isRepeat reports whether j was declined with whyAnswered. The words before that reason are Tenure's own.
func isRepeat(j job.Record) bool {
	_, why, _ := strings.Cut(j.Why, ": ")
	return j.Outcome == events.JobFailed && why == whyAnswered
}

// addReplies keeps the bot's replies. Anybody can write a marker, so no other comment counts.
func (t *thread) addReplies(comments []forge.Comment) {
	for _, c := range comments {
		text, m := cutMarker(c.Body)
		doubled := slices.ContainsFunc(t.replies, func(r reply) bool { return m.old && r.post == m.post })
		if c.User.Login == t.bot && t.heeds(m.seat) && !doubled {
			t.replies = append(t.replies, reply{m, text, c.At})
		}
	}

	slices.SortStableFunc(t.replies, func(a, b reply) int { return a.at.Compare(b.at) })
}

// named reports whether a reply says that it answers the mail with that id.
func (t *thread) named(id string) bool {
	event := t.eventOf(id)
	return slices.ContainsFunc(t.replies, func(r reply) bool { return slices.Contains(r.answers, event) })
}

// answered is named, with what old replies seem to answer.
func (t *thread) answered(id string) bool {
	event := t.eventOf(id)
	return event != "" && (t.named(id) || slices.Contains(t.inferred, event))
}

// done says why j is not needed any more, or returns "". One unanswered mail keeps it going.
func (t *thread) done(j job.Record) string {
	end := job.FinishedID(j.ID())
	replied := slices.ContainsFunc(t.replies, func(r reply) bool {
		return r.old && (r.is(channel.KindReply, end) || r.is(channel.KindApology, end))
	})

	mail := mailOf(j)
	all := func(are func(string) bool) bool {
		return len(mail) > 0 && !slices.ContainsFunc(mail, func(id string) bool { return !are(id) })
	}
	switch {
	case replied || all(t.named):
		return whyAnswered
	case all(t.answered):
		return whySeemsAnswered
	}

	return ""
}

// oldEndings are the words with which release 0.5.0 begins the reply of a job.
var oldEndings = []string{
	"Pushed ", "Nothing was pushed: ", "The push of ", "The command made no change", "The command was not started: ", "the command did not exit within ",
}

// infer finds what old replies answer. A seat takes the mail of an issue in order, and each job takes one at least. So its nth
// reply has answered the nth request, if that came before. The rest of a job that took several stays unanswered.
func (t *thread) infer() {
	requests := t.requests()
	next := map[string]int{} // by seat
	for _, r := range t.replies {
		if i := next[r.seat]; i < len(requests) && requests[i].at.Before(r.at) && t.endsOldJob(r, requests) {
			t.inferred = append(t.inferred, t.eventOf(requests[i].id))
			next[r.seat]++
		}
	}
}

// requests lists all that may ever have become mail, but for failed checks, oldest first. Earlier labellings have no id.
func (t *thread) requests() (all []remark) {
	for _, at := range t.labelling.Earlier {
		all = append(all, remark{at: at})
	}
	all = append(all, remark{id: t.id(ofLabel, t.labelling.ID), at: t.labelling.At})

	for _, r := range t.remarks {
		if r.instructs && !r.at.Before(all[0].at) {
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b remark) int { return a.at.Compare(b.at) })

	return all
}

// endsOldJob reports whether r is old, and ends a job that a person has asked for.
func (t *thread) endsOldJob(r reply, requests []remark) bool {
	if !r.old || r.round > 0 {
		return false
	}
	if r.text != t.apology && r.text != channel.Notice(channel.KindApology) {
		return slices.ContainsFunc(oldEndings, func(words string) bool { return strings.HasPrefix(r.text, words) })
	}

	// The apology for parked mail has the same words as that for a cancelled job, but the id of its mail.
	return !r.is(channel.KindApology, t.id(ofBareLabel, t.labelling.ID)) &&
		!slices.ContainsFunc(requests, func(q remark) bool { return r.is(channel.KindApology, q.id) })
}
