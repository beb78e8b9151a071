package repository_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

func TestStatusCost(t *testing.T) {
	known := func(u events.Usage) budget.JobUse { return budget.JobUse{Used: u, Launches: 1, Known: true} }
	priced := known(events.Usage{Input: 10, MicroUSD: 1_234_567})

	for want, uses := range map[string][]budget.JobUse{
		"1 run is not known":       {{}},
		"1 run is $1.23":           {priced},
		"1 run is $0.00":           {known(events.Usage{})},
		"1 run is $0.000012":       {known(events.Usage{Input: 1, MicroUSD: 12})},
		"2 runs is at least $1.23": {priced, {}},
		"2 runs is 40 tokens":      {priced, known(events.Usage{Input: 20, Output: 10, Unpriced: 30})},
		"1 run is at least $0.50":  {{Used: events.Usage{MicroUSD: 500_000}, Known: true, Inexact: true}},
		"2 runs is not known":      {{Launches: 1, Inexact: true}, {}},
	} {
		if got := repository.CostText(uses); got != "The cost of "+want+"." {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatusLink(t *testing.T) {
	const link = "(<https://tenure.example/#conversations?conversation=team%2Fshop%2312&handle=dev>)"
	if text := repository.StatusText("dev", "https://tenure.example"); !strings.Contains(text, link) {
		t.Errorf("%q lacks %q", text, link)
	}
	if text := repository.StatusText("dev", ""); strings.Contains(text, "console") {
		t.Errorf("without company.url, got %q", text)
	}
}

// FuzzStatusMarker: no output of a command is a status comment, nor is a person's comment, and no status comment is a reply.
func FuzzStatusMarker(f *testing.F) {
	f.Add(repository.StatusText("dev", ""))
	f.Add("<!-- tenure:status {\"seat\":7} -->")
	f.Add("-->\n")

	f.Fuzz(func(t *testing.T, text string) {
		by := func(login, body string) bool {
			return repository.IsStatus(forge.Comment{User: forge.User{Login: login}, Body: body}, "bot")
		}
		at, _ := repository.ParseAddress("repository:team/shop#12")
		reply := repository.CommentText(channel.Post{Seat: "dev", Text: text}, at, events.RepositorySpec{}, job.Record{})
		if by("bot", reply) || by("eve", text) {
			t.Errorf("%q passes for a status comment", text)
		}

		status := repository.StatusText("dev"+text, "")
		if rest, _ := repository.CutMarker(status); !by("bot", status) || rest != status {
			t.Errorf("%q is no status comment, or passes for a reply", status)
		}
	})
}
