package repository_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

func FuzzAddress(f *testing.F) {
	f.Add("repository:team/shop#12/round/2")
	f.Add("repository:team/shop#012")
	f.Fuzz(func(t *testing.T, to string) {
		if at, ok := repository.ParseAddress(to); ok && at.String() != to {
			t.Errorf("%q is read as %q", to, at)
		}
	})
}

func FuzzMarker(f *testing.F) {
	f.Add("done\n<!-- tenure:dev:ab:0 -->")
	f.Add("done\n<!-- tenure:answers 0123456789abcdef comment/9 -->")
	f.Fuzz(func(t *testing.T, text string) {
		p := channel.Post{Seat: "dev", ID: "1", Text: text}
		to, _ := repository.ParseAddress("repository:team/shop#1/round/3")
		ended := jobOf(events.Mail{ID: "repository:team/shop#1/label/1"}, events.Mail{ID: "repository:team/shop#1/checks/c1"})
		rest, m := repository.CutMarker(repository.CommentText(p, to, events.RepositorySpec{Label: "A --> b", CheckRounds: 3}, ended))

		want := "<!-- tenure:answers " + repository.LabelDigest("a --> B") + " label/1 checks/c1 -->\n<!-- tenure:dev:" + p.Key() + ":3 -->"
		if m.String() != want || strings.Contains(rest, "<!-- tenure:") || !strings.HasSuffix(rest, "what to try next.") {
			t.Errorf("got %q and %v", rest, m)
		}
	})
}

func FuzzChecksText(f *testing.F) {
	f.Add("`````\n`\x1b[0m``")
	f.Add(strings.Repeat("x", 5000))
	f.Fuzz(func(t *testing.T, output string) {
		failures := make([]forge.Failure, 30)
		for i := range failures {
			failures[i] = forge.Failure{Name: output, Description: output}
		}
		log := output[:min(len(output), repository.MaxLogEnd)]
		text := repository.ChecksText("c1", failures, []string{log}, map[int]string{0: log, 1: log, 2: log})
		if strings.Count(text, "```") != 2 || len(text) > repository.MaxText {
			t.Errorf("got %d bytes: %.500q", len(text), text)
		}
	})
}
