package graph_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestArchiveOfTheFleet(t *testing.T) {
	const noSegment = `{"data":{"fleet":{"archive":{"head":null,"age":null}}}}`
	for name, c := range map[string]struct {
		seal events.ArchiveSealed
		err  error
		want string
	}{
		"no seal":         {err: events.ErrNotFound, want: noSegment},
		"a first chapter": {seal: events.ArchiveSealed{}, want: noSegment},
		"a segment":       {seal: events.ArchiveSealed{Number: 3, Head: "ab12", Time: start}, want: `{"head":"ab12","age":"PT1H"}`},
		"a later chapter": {seal: events.ArchiveSealed{Head: "ab12", Time: start}, want: `{"head":"ab12","age":"PT1H"}`},
		"no leader":       {err: events.ErrUnavailable, want: "UNAVAILABLE"},
	} {
		w := acme(t)
		w.company.Archive = &company.ArchiveSpec{}
		c.seal.Chapter = "c"
		deps := w.deps(t)
		deps.LastOfFleet = func(_ context.Context, subject string) (events.Message, error) {
			if m := stored(t, events.StreamFleet, 99, c.seal); m.Subject == subject {
				return m, c.err
			}
			return events.Message{}, events.ErrNotFound
		}

		if got := post(graph.New(deps), request(`{ fleet { archive { head age } } }`, nil)).Raw; !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
