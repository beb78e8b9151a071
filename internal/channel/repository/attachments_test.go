package repository_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

const (
	fileID     = "0a1b2c3d-0a1b-4c2d-8e3f-0a1b2c3d4e5f"
	screenshot = "![secret.png](https://github.com/user-attachments/assets/" + fileID + ")"
)

// expectAttachments checks whether the brief and the reply for some mail tell of attachments.
func (r *rig) expectAttachments(m events.Mail, inBrief, inReply bool) {
	r.t.Helper()
	a := r.assignmentFor(m)
	if strings.Contains(a.Notes, "attachments") != inBrief || a.Attachments != inReply || strings.Contains(a.Notes, "secret") {
		r.t.Errorf("%q has the notes %q, and in its reply: %v; want %v and %v", textOf(m), a.Notes, a.Attachments, inBrief, inReply)
	}
}

func TestAttachmentsAreRecognizedByTheirAddresses(t *testing.T) {
	for body, want := range map[string]bool{
		screenshot:                           true,
		"[log](/attachments/" + fileID + ")": true,
		`<img width="9" src="attachments/` + fileID + `">`:                    true,
		"https://git.example/team/shop/attachments/" + fileID:                 true,
		"[a.log](https://github.com/user-attachments/files/123/a.log)":        true,
		"https://private-user-images.githubusercontent.com/12/34-a.png?jwt=x": true,
		"[a.zip](https://github.com/team/shop/files/123/a.zip)":               true,
		"https://github.com/team/shop/assets/12/" + fileID:                    true,
		"https://media.git.example/user/12/files/" + fileID:                   true,
		"Store attachments/ in /files/12/, and fix <img src=logo.png>":        false,
		"See https://github.com/team/shop/pull/3/files/0a1b2c3":               false,
	} {
		play(t, func(_ *testing.T, r *rig) {
			r.SetLabel(r.Add(forgetest.Issue{By: "ada", Title: "Greet", Body: body}), "ada")
			r.expectAttachments(r.expect("Greet")[0], want, want)
		})
	}
}

func TestOnlyTheReplyToTheirMailTellsOfAttachments(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue, pull, _ := r.inReview()
		r.Comment(issue, "eve", screenshot)
		r.Comment(issue, "ada", "one")
		r.expectAttachments(r.expect("one")[0], false, false)

		r.Review(pull, "ada", "COMMENTED", "two", screenshot)
		review := r.expect("two")[0]
		r.expectAttachments(review, true, true)

		r.Comment(issue, "ada", "three")
		later := r.expect("three")[0]
		r.expectAttachments(later, true, false)

		r.with(func() { r.erased = review.ID })
		r.expectAttachments(later, false, false)
	})
}

func TestAttachmentsOfAnUnreadTextDoNotCount(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("eve", "ada")
		r.expect("Greet")
		r.Change(issue, func() { issue.Body = screenshot })
		r.Comment(issue, "ada", "Go on")
		r.expectAttachments(r.expect("Go on")[0], false, false)
	})
}
