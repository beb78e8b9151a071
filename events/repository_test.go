package events_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// The fixtures of job-recorded are older than these fields, and never change. Neither may the texts here.
func TestRepositoryAndPushKeepTheirStoredNames(t *testing.T) {
	const (
		repository = `"repository":{"url":"https://github.com/team/shop","api":"github","token":"t","app_id":"1","app_key":"k",` +
			`"label":"agent","poll_ms":30000,"check_rounds":0,"protect":[".github"]}`
		push = `"push":{"ref":"refs/heads/tenure/dev/12","old":"a1","start":"a1","new":"b2","due":true,"pushed":true,` +
			`"pull_request":"https://github.com/team/shop/pull/13"}`
	)

	var j events.JobRecorded
	if err := json.Unmarshal([]byte(`{"spec":{`+repository+`},`+push+`}`), &j); err != nil {
		t.Fatal(err)
	}

	got, err := json.Marshal(j)
	if err != nil || !strings.Contains(string(got), repository) || !strings.Contains(string(got), push) {
		t.Errorf("got %s, %v; want it to have %s and %s", got, err, repository, push)
	}
}
