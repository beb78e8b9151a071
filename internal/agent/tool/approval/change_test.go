package approval_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
)

func TestChange(t *testing.T) {
	t.Parallel()
	const requested = `{"eur":120,"id":9007199254740993,"note":null,"to":"<a>"}`
	for changes, want := range map[string]string{
		`{"eur": 1, "eur": 49.50}`: `{"eur":49.50,"id":9007199254740993,"note":null,"to":"<a>"}`,
		`{"note":"x"}`:             `{"eur":120,"id":9007199254740993,"note":"x","to":"<a>"}`,
		`{"eur":null}`:             "is a number, and cannot become null",
		`{"Eur":50}`:               `no argument "Eur"`,
		`{"eur":"50"}`:             "is a number, and cannot become a string",
		`{"eur":50} x`:             "write a JSON object",
		`{}`:                       "write a JSON object",
		`[50]`:                     "write a JSON object",
	} {
		got, err := approval.Change([]byte(requested), []byte(changes))
		if string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %s, %v; want %s", changes, got, err, want)
		}
	}
}

func TestChangeMissesNoSpellingOfAnArgument(t *testing.T) {
	t.Parallel()
	requested := []byte(`{"refundAmount":900,"refund_amount":900}`)
	if got, err := approval.Change(requested, []byte(`{"refundAmount":50}`)); err == nil {
		t.Errorf("the call becomes %s", got)
	}
	if _, err := approval.Change(requested, []byte(`{"refundAmount":50,"refund_amount":50}`)); err != nil {
		t.Error(err)
	}
}

func TestABlankJobKnowsBothVersionsOfItsCall(t *testing.T) {
	t.Parallel()
	j := job.Record{Kind: events.JobApproval, Tool: "pay", Args: job.Text(`{"eur":50}`), Requested: job.Text(`{"eur":120}`)}
	made, asked := approval.CallOf(j), approval.RequestOf(j)
	blank := job.Blank(j, made, asked, time.Now())
	if made == asked || !approval.Covers(blank, made) || !approval.Covers(blank, asked) {
		t.Errorf("the copy is %+v", blank)
	}
}
