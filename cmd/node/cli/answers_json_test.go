package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph/model"
)

// What a command has read from the API, it writes again as the API has it.
func TestModelsKeepTheJSONOfTheAPI(t *testing.T) {
	const saga = `{"id":"<s>","kind":"NEWER\u001b","step":"","handle":"","from":null,"to":null,"reason":null,"by":null,` +
		`"startedAt":"2030-01-02T03:04:05.5Z","deadline":null,"endedAt":null,"outcome":null,"cause":null,"darkFor":"PT1M0.123456789S"}`
	const done = `{"handle":"h","workKey":null,"eventIds":[],"epoch":"18446744073709551615","node":null,"at":"2030-01-02T03:04:05Z","outcome":"",` +
		`"skipped":false,"attempts":null,"reply":{"z":1.0,"a":12345678901234567890},"replyBytes":0,"why":null`
	const nested = `{"generation":1,"records":null,"bytes":null,"unembedded":null,"objectsMissing":null,"nodes":[` +
		`{"id":"a","state":"CURRENT","reason":null,"position":"7","lag":0},{"id":"b","state":"UNKNOWN","reason":"r","position":null,"lag":null}]}`
	const shared = `{"asOf":{"answeredBy":"a","position":"7","asOf":null,"lag":null,"copy":"NEWER"},` +
		`"skills":[{"name":"k","id":"i","seats":["s"],"seatCount":1}],"totalCount":1,"silent":[],"unknown":0}`
	long := strings.Replace(saga, "PT1M0.123456789S", "P1Y2M1W1DT0.5S", 1)
	for name, c := range map[string]struct {
		into       any
		read, want string
	}{
		"nulls, durations and the enum of a newer node": {new(apiSaga), saga, saga},
		"large numbers and raw JSON":                    {new(completion), done + `,"erased":true}`, done + `,"erased":true}`},
		"an optional field that is zero":                {new(completion), done + `,"erased":false}`, done + `}`},
		"lists of objects":                              {new(model.Estate), nested, nested},
		"a duration of weeks and more":                  {new(apiSaga), long, long},
		"a field that hides the model's":                {new(sharedSkills), shared, shared},
		"missing and unknown fields":                    {new(model.Work), `{"other":1,"asked":"a"}`, `{"turns":null,"tools":null,"ended":null,"asked":"a"}`},
	} {
		var got strings.Builder
		if err := json.Unmarshal([]byte(c.read), c.into); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := (output{w: &got}).json(c.into); err != nil || got.String() != c.want+"\n" {
			t.Errorf("%s: got %s (%v), want %s", name, &got, err, c.want)
		}
	}
}

func TestModelsRejectOtherJSON(t *testing.T) {
	for _, text := range []string{`[]`, `{"epoch":1}`, `{"epoch":"x"}`, `{"took":"soon"}`, `{"eventIds":{}}`, `{"eventIds":[1]}`, `{"usage":{"usd":""}}`, `{"began":1}`} {
		if err := json.Unmarshal([]byte(text), new(model.Attempt)); err == nil {
			t.Errorf("%s was read as an attempt", text)
		}
	}
}
