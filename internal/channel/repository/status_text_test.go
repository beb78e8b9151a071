package repository_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

func TestStatusCost(t *testing.T) {
	priced := repository.RunCost{Tokens: 10, MicroUSD: 1_234_567, Known: true, Exact: true}

	for want, uses := range map[string][]repository.RunCost{
		"1 run is not known":       {{}},
		"1 run is $1.23":           {priced},
		"1 run is $0.00":           {{Known: true, Exact: true}},
		"1 run is $0.000012":       {{Tokens: 1, MicroUSD: 12, Known: true, Exact: true}},
		"2 runs is at least $1.23": {priced, {}},
		"2 runs is 40 tokens":      {priced, {Tokens: 30, Unpriced: true, Known: true, Exact: true}},
		"1 run is at least $0.50":  {{MicroUSD: 500_000, Known: true}},
		"2 runs is not known":      {{}, {}},
	} {
		if got := repository.CostText(uses); got != "The cost of "+want+"." {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatusLink(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme, url: "https://tenure.example/"}, roles: [{handle: dev, runner: {echo: {}}}]}`))
	if err != nil {
		t.Fatal(err)
	}

	const link = "(<https://tenure.example/#conversations?conversation=team%2Fshop%2312&handle=dev>)"
	if text := repository.StatusText("dev", c.URL); !strings.Contains(text, link) {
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
