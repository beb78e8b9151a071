package repository

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// This file decides what the bot has answered. The forge outlasts a restore and a handle, which the event log does not.
// Nothing is guessed: to drop an unanswered event is worse than to repeat one. See docs/design/jobs.md.

// maxAnswers bounds the bytes of the events in a marker, which must fit into what maxComment leaves of a comment.
const maxAnswers = 5000

// A note is a comment, with the marker cut from its body. Its body has no joiners either: the bot's replies have them, and so do
// people's quotes of those.
type note struct {
	forge.Comment
	marker
}

func noteOf(c forge.Comment) note {
	n := note{Comment: c}
	n.Body, n.marker = cutMarker(c.Body)
	n.Body = forgetext.Restore(n.Body)

	return n
}

// repliesIn returns the bot's replies. Anybody can write a marker, so no other comment counts.
func (t *thread) repliesIn(notes []note) []note {
	return slices.DeleteFunc(slices.Clone(notes), func(n note) bool { return n.User.Login != t.bot || n.seat == "" })
}

func mailOf(j job.Record) (ids []string) {
	for _, m := range j.Mail {
		ids = append(ids, m.EventIDs...)
	}
	return ids
}

// answersOf returns the events that the last word of j answers. What a retired seat has left undone is for its successor.
func answersOf(j job.Record, at address) (answers []string) {
	if j.Kind != events.JobSandbox || j.End == events.JobSeatRemoved {
		return nil
	}

	room := maxAnswers
	for _, id := range mailOf(j) {
		if event := at.eventOf(id); event != "" && len(event) < room {
			answers = append(answers, event)
			room -= len(event) + 1
		}
	}

	return answers
}

// answered reports whether the event of a mail was answered under the seat's label. Once the seat has replied in a thread, it
// hears all that follows, however fast a colleague is: that may be the answer to its question.
func (t *thread) answered(id string) bool {
	event := t.eventOf(id)
	return slices.ContainsFunc(t.replies, func(r note) bool {
		ownBefore := func(own note) bool { return own.seat == t.seat && own.ID < r.ID }
		return slices.Contains(r.answers, event) && t.hasLabel(r.marker) && (!t.isColleague(r.seat) || !slices.ContainsFunc(t.replies, ownBefore))
	})
}

// answeredItself reports whether the seat has answered the event of a mail under its present handle.
func (t *thread) answeredItself(id string) bool {
	event := t.eventOf(id)
	return slices.ContainsFunc(t.replies, func(r note) bool { return r.seat == t.seat && slices.Contains(r.answers, event) })
}

// dealtWith reports whether the seat has answered the event of a mail, or a handle whose work it carries on. Such a handle may
// have stood in while the seat was out of the company with a job open.
func (t *thread) dealtWith(id string) bool {
	event := t.eventOf(id)
	return t.answeredItself(id) || slices.ContainsFunc(t.replies, func(r note) bool { return t.continues(r.marker) && slices.Contains(r.answers, event) })
}

// whyDone says why j is not needed any more, or returns "". One unanswered mail keeps it going, and no colleague can end it.
func (t *thread) whyDone(j job.Record) string {
	key := func(kind string) string {
		return channel.Post{Seat: t.seat, Kind: kind, ID: job.FinishedID(j.ID())}.Key()
	}
	ends := []string{key(channel.KindReply), key(channel.KindApology)}
	endedByOld := slices.ContainsFunc(t.replies, func(r note) bool { return r.label == "" && slices.Contains(ends, r.post) })

	mail := mailOf(j)
	if endedByOld || (len(mail) > 0 && len(slices.DeleteFunc(mail, t.dealtWith)) == 0) {
		return job.WhyAnswered
	}

	return ""
}
