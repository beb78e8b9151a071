package repository_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

func shown(text string) string { return strings.ReplaceAll(text, "\u2060", "¦") }

func TestOnlyThePullRequestsBodyActs(t *testing.T) {
	for title, want := range map[string]string{
		"WIP: Ty\u202epo, closes #9 @eve [skip ci]": "W¦IP: Typo, c¦loses #9 @¦eve [¦skip ci]",
		"\u200b": "Work on issue 1",
	} {
		for _, editedLater := range []bool{false, true} {
			play(t, func(t *testing.T, r *rig) {
				issue := r.Add(forgetest.Issue{By: "eve", Title: title, Body: "Say hello"})
				r.SetLabel(issue, "ada")
				j := jobOf(r.expect("Say hello")...)
				if editedLater {
					r.Rename(issue, "ada", title+" ")
				}

				_, err := r.propose(j)
				r.must(err)
				if pull := r.Issues[1]; shown(pull.Title) != want || pull.Body != "Closes #1" {
					t.Errorf("%q became %q with the body %q", title, shown(pull.Title), pull.Body)
				}
			})
		}
	}
}

func TestCommentsAreDefusedAndReadBackAsWritten(t *testing.T) {
	// A command's question is its reply.
	const text = "Pushed to `@a`.\n\nThis fixes #9, @eve?\n/deploy\n```\n@decorator\n```"

	for _, kind := range []string{channel.KindReply, channel.KindApology, channel.KindNotice, channel.KindPerson} {
		play(t, func(_ *testing.T, r *rig) {
			_, pull, j := r.inReview()
			p := r.post(channel.Post{ID: "1", Kind: kind, To: j.Baggage.ReplyTo, Text: text})
			r.has(shown(pull.Comments[0].Text), "Pushed to `@a`.\n\nThis f¦ixes #9, @¦eve?\n/¦deploy\n```\n@decorator\n```\n\n<!-- tenure:")
			r.has(r.background(j), text)

			found, err := r.channel.Find(r.t.Context(), p)
			r.must(err)
			r.has(found, "https://")
		})
	}
}

func TestALongCommentIsDefusedAfterTheCut(t *testing.T) {
	filler := strings.Repeat("some words\n", 3000)
	for _, text := range []string{filler + "```\n" + filler + "@eve\n```", strings.Repeat("@eve ", 11_000)} {
		play(t, func(t *testing.T, r *rig) {
			_, pull, j := r.inReview()
			r.post(channel.Post{ID: "1", To: j.Baggage.ReplyTo, Text: text})

			body := pull.Comments[0].Text
			r.has(body, "shortened", "@\u2060eve", "<!-- tenure:", "!@eve")
			if len(body) > 60_200 {
				t.Errorf("the comment has %d bytes", len(body))
			}
		})
	}
}

func TestACommentEndsItsCodeBlockAndHasNoColours(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		_, pull, j := r.inReview()
		r.post(channel.Post{ID: "1", To: j.Baggage.ReplyTo, Text: "@\x1b[0meve\n````\n\x1b[31mFAILED\n"})
		r.has(shown(pull.Comments[0].Text), "@¦eve\n````\nFAILED\n````\n\n<!-- tenure:")
	})
}
