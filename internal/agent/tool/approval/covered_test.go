package approval_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
)

func TestSendCoversTheCallsThatWakeAnotherAgent(t *testing.T) {
	t.Parallel()
	c := parse(t, `company: {name: Acme}
roles:
  - {handle: dev, runner: {exec: [a]}, approve: [send]}
  - {handle: ops, runner: {exec: [a]}}
  - {handle: ada, kind: human}`)
	dev, _ := c.Role("dev")
	ops, _ := c.Role("ops")
	for call, want := range map[string]bool{
		`send {"to":"ada"}`: true, `send {}`: true,
		`ask {"to":"ops"}`: true, `ask {"to":"new"}`: true, `ask {"to":"ada"}`: false, `ask {"owner":"ops"}`: false,
		`add_task {"owner":"ops"}`: true, `update_task {"Owner":"ops"}`: true, `add_task {"owner":"dev"}`: false, `add_task {"to":"ops"}`: false,
	} {
		name, text, _ := strings.Cut(call, " ")
		args := json.RawMessage(text)
		if covered, needed := approval.Covered(c, dev, name, args), approval.Needed(c, dev, name, args); covered != want || needed != want {
			t.Errorf("%s: covered is %t and needed is %t, want %t", call, covered, needed, want)
		}
		if approval.Needed(c, ops, name, args) {
			t.Errorf("%s waits on a seat without approve", call)
		}
	}
}

func TestAChangedJobCoversOnlyItsTwoCalls(t *testing.T) {
	t.Parallel()
	paying := func(eur string) job.Record {
		return job.Record{Kind: events.JobApproval, Tool: "pay", Args: job.Text(`{"eur":` + eur + `}`)}
	}
	j := paying("50")
	j.Requested = paying("120").Args
	for eur, want := range map[string]bool{"50": true, "120": true, "60": false} {
		if got := approval.Covers(j, approval.CallOf(paying(eur))); got != want {
			t.Errorf("%s: got %t", eur, got)
		}
	}
	if got := approval.Requested(paying("50")); string(got.Bytes) != `{"eur":50}` {
		t.Errorf("an unchanged job was asked for %q", got.Bytes)
	}
}

func TestACallWithoutNamedArgumentsCannotBeChanged(t *testing.T) {
	t.Parallel()
	if got, err := approval.Change([]byte(`[120]`), []byte(`{"eur":50}`)); err == nil || !strings.Contains(err.Error(), "no named arguments") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestATitleIsForItsToolAndOfBoundedLength(t *testing.T) {
	t.Parallel()
	c := parse(t, `company: {name: Acme}
roles: [{handle: dev, runner: {exec: [a]}, approval_titles: {send: "{a} {a} {a} {a} {a} {a}"}}]`)
	args := []byte(`{"a":"` + strings.Repeat("x", 60) + `"}`)
	for name, want := range map[string]int{"send": 300, "shop__refund": 0} {
		if got := approval.Title(c, job.Record{Handle: "dev", Tool: name}, args); len([]rune(got)) != want {
			t.Errorf("%s: got %q, want %d characters", name, got, want)
		}
	}
}
