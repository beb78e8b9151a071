package repository_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Each of these is a comment. ´ is a backtick, and FORGE is the forge's address.
var trickyComments = []string{
	"This fixes #1, cc @eve", "Closes: team/shop#1", "fixes !1", "fixes FORGE/team/shop/issues/1", "fixes [it](FORGE/team/shop/issues/1)",
	"fixes ´a b´<FORGE/team/shop/issues/1>", "fixes t\n\nFORGE/eam/shop/issues/1", "fi  \nxes \\\n#1", "a*fixes #1*", "fixes **#1**",
	"@  \neve", "_a_@eve", "&#64;eve", "\\@eve", "www.a.com@eve", "http://a.test@eve", "http://a.test:80@eve", "a@b.co@eve", "http://a@eve",
	"https://a.test/@eve", "http://a/_@eve_", "http://a..b:c/_@eve_", "FORGE/_fixes #1_", "ada@eve",
	"<div>\n´´´\n\n@eve fixes #1\n´´´", "| a | b |\n|---|---|\n| ´a | @eve ´ |", "http://a.test/´ @eve ´", "a´b@c.de @eve ´",
	"a[^a]\n\n[^a]: b\n\n    @eve", "a\n: b\n\n  ´´´\n@eve", "\\´ @eve ´", "´´´\n@eve fixes #1\n´´´\n´ @eve fixes #1 ´",
	"a non-´nil´ error, foo(´ @eve ´) 了´ @eve ´", "www.a.com/´ @eve ´", "a.´´b@c.de @eve ´´", "a+b´c´d´@e.fg @eve ´", "ftp://a.test/´ @eve ´", "# ´ @eve {a=\"´\"}",
	"List<?> ´ @eve ´\n´´´\n@eve\n´´´", "a <?> ´ ?> ´ ´ @eve ´", "a <!b ´ > ´ ´ @eve ´", "<!DOCTYPE html>\n´´´\n@eve\n´´´", "<!a\n´´´\n>\n@eve",
	"**https://a.test/@eve**", "\"https://a.test/@eve\" 'https://a.test/@eve'", "https://a.test/(a)/@eve", "https://a.test/(a)@eve", "https://a.test?u=@eve",
	"www.a.com/@eve", "www.a/@eve", "www.a.com:80/@eve", "www.a.com5/@eve", "http://a?=@eve", "[x](./a/@eve)", "[x](@eve)", "[ https://a.test/_@eve_",
	"\"https://a.test/_@eve_", "\"https://a.test/_b@c.de@eve", "\"https://a.test/_www.a.com@eve", "\"https://a.test/_fixes #1_", "\"https://a.test/(fixes #1",
	"www.0/@a.b@eve", "www.=a.b@eve", "http://a#a.b@eve", "~~~\n@\n~~~\n_@eve_", "https://a.test/@\n_@eve_",
	"FORGE/team/shop/issues/1 fixes it", "[^a]: FORGE/eam/shop/issues/1\n\na[^a] fixes t", "[a]: FORGE/team/shop/issues/1\n\nfixes [a]", "/a/b fixes #1",
}

func TestGiteaTakesTextAsText(t *testing.T) {
	g := forgetest.StartGitea(t)
	r := giteaRig{newRig(t), g}
	r.transport = nil
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000}

	for _, title := range []string{"Unrelated", "WIP: Typo, closes #1 @eve", "Closed by a commit"} {
		r.Must("eve", "POST", "issues", fields{"title": title}, nil)
	}
	r.Must("ada", "POST", "issues/2/labels", fields{"labels": []int64{r.LabelID}}, nil)
	r.restart()
	mail := r.await("#2")[0]
	r.commit("a.txt", "a", fields{"new_branch": "tenure/dev/2"})
	r.proposes(mail, "/pulls/4")

	written := strings.NewReplacer("´", "`", "FORGE", g.URL)
	for i, text := range trickyComments {
		r.post(channel.Post{ID: fmt.Sprint(i), To: mail.Baggage.ReplyTo, Text: written.Replace(text)})
		if r.mentionsEve(4) {
			t.Fatalf("%q is a mention", text)
		}
	}
	r.Must("bot", "POST", "issues/4/comments", fields{"body": "@eve"}, nil)
	if !r.mentionsEve(4) {
		t.Error("a real mention goes unnoticed")
	}

	// Gitea merges no unfinished work. It reads pushes in the background and in order, so issue 3 is closed after the merge was read.
	poll.UntilNil(t, time.Minute, 200*time.Millisecond, "the merge", func() error { return r.API("ada", "POST", "pulls/4/merge", fields{"Do": "merge"}, nil) })
	r.commit("b.txt", "b", fields{"message": "Closes #3"})
	poll.Until(t, time.Minute, 50*time.Millisecond, "issues 2 and 3 to close", func() bool { return r.isClosed(2) && r.isClosed(3) })
	if r.isClosed(1) {
		t.Error("the merge has closed an unrelated issue")
	}
}

func (r giteaRig) mentionsEve(pull int) bool {
	type numbered struct{ Number int }
	var pulls []numbered
	r.Must("ada", "GET", "issues?type=pulls&mentioned_by=eve", nil, &pulls)

	return slices.Contains(pulls, numbered{pull})
}

func (r giteaRig) isClosed(number int) bool {
	var issue struct{ State string }
	r.Must("ada", "GET", fmt.Sprint("issues/", number), nil, &issue)

	return issue.State == "closed"
}
