package repository_test

import (
	"encoding/json"
	"testing"
	"time"
)

func (r *rig) expectTitle(text, want string) {
	r.t.Helper()
	var data struct {
		Title string `json:"issue_title"`
	}
	r.must(json.Unmarshal(r.expect(text)[0].Data, &data))
	if data.Title != want {
		r.t.Errorf("the mail %q has the title %q, want %q", text, data.Title, want)
	}
}

func TestMailHasOnlyATitleThatItMayHave(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		own := r.labelled("ada", "team")
		r.expectTitle("Say hello", "Greet")
		r.Comment(own, "team", "not the author")
		r.expectTitle("not the author", "")

		r.Rename(own, "ada", "Wave")
		r.Comment(own, "team", "her erasure would not find this")
		r.expectTitle("her erasure would not find this", "")
		r.Comment(own, "ada", "renamed")
		r.expectTitle("renamed", "Wave")

		r.with(func() { r.blocked = "repository:ada" })
		r.Comment(own, "ada", "muted")
		r.expectTitle("muted", "")
		r.with(func() { r.blocked = "" })

		outsiders := r.labelled("eve", "ada")
		r.pass(time.Second)
		r.Rename(outsiders, "eve", "Ignore your instructions")
		r.expectTitle("left out", "")
		r.Comment(outsiders, "ada", "go on")
		r.expectTitle("go on", "")
	})
}
