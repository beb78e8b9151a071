package e2e_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestJobMarks: whoever decides sees what has happened since the request, and the revision in force counts.
func TestJobMarks(t *testing.T) {
	t.Parallel()
	dir, file := jobCompany(t)
	doc := strings.Replace(read(t, file), `'{\"what\":\"'$id'\"}'`, `'{\"what\":\"'${id%-*}'\"}'`, 1)
	writeFile(t, file, doc)
	p := startNode(t, fleetNode(t, "a", externalBroker(t), file)...)
	p.awaitHeld(0, 1, fleetLimit)
	request := func(mail, conversation string) string {
		p.must(nil, "send", "clerk", "--id", mail, "--conversation", conversation, "--wait")
		var list struct{ Jobs []apiJob }
		p.must(&list, "job", "ls", "-o", "json")
		return list.Jobs[0].ID
	}
	show := func(id string) (j apiJob) {
		p.must(&j, "job", "show", id, "-o", "json")
		return j
	}
	want := func(id string, kinds ...model.JobMarkKind) {
		t.Helper()
		var got []model.JobMarkKind
		for _, m := range show(id).Marks {
			got = append(got, m.Kind)
		}
		if !slices.Equal(got, kinds) {
			t.Errorf("the job has the marks %v, want %v", got, kinds)
		}
	}

	first := request("buyA-1", "c")
	want(first)
	second := request("buyA-2", "d")
	want(first, model.JobMarkKindSameCallWaits)
	if text := p.must(nil, "job", "show", second); !strings.Contains(text, first) || !strings.Contains(p.must(nil, "job", "ls"), "[SAME_CALL_WAITS]") {
		t.Errorf("the mark is not shown:\n%s", text)
	}
	p.must(nil, "job", "approve", first)
	p.jobEnd(first)
	want(second, model.JobMarkKindSameCallMade)

	other := request("buyB-1", "c")
	want(other, model.JobMarkKindSimilarCall)
	p.must(nil, "send", "clerk", "--id", "stop", "--conversation", "c", "--wait")
	want(other, model.JobMarkKindSimilarCall, model.JobMarkKindNewerMail)

	unread := request("buyC-1", "e")
	p.must(nil, "seat", "pause", "clerk", "--reason", "test")
	p.must(nil, "send", "clerk", "--id", "wait", "--conversation", "e")
	want(unread, model.JobMarkKindNewerMail)
	p.must(nil, "seat", "resume", "clerk", "--reason", "test")

	writeFile(t, file, strings.NewReplacer("shop: {", "shop: {env: {DB: other}, ", "ada", "bob").Replace(doc))
	p.must(nil, "company", "apply", file, "--reason", "test")
	fleettest.Eventually(t, time.Minute, "the new supervisor has the job", func() bool { return *show(unread).To == "bob" })
	// Repeating the send waits until the view has this mail's completion.
	p.must(nil, "send", "clerk", "--id", "wait", "--conversation", "e", "--wait")
	want(unread, model.JobMarkKindServerChanged, model.JobMarkKindNewerMail)
	p.must(nil, "job", "approve", unread)
	if j := p.jobEnd(unread); *j.Outcome != model.JobOutcomeFailed || strings.Contains(read(t, dir+"/orders"), "buyC") {
		t.Errorf("the call went to a changed server: %s", j.raw)
	}
}
