package approval_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestOtherNamesOrTokenParamsChangeTheServer(t *testing.T) {
	digest := func(params, names string) string {
		c, err := company.Parse("f", []byte(`company: {name: A}
roles: [{handle: a, runner: {exec: [a]}, servers: [s], secrets: {k: k}}]
servers: {s: {url: "https://s", oauth: {token_url: "https://t", client_id: a, client_secret: "${secret:k}", params: {`+params+`}},
  operations: {o: {method: PUT, path: /, args: {properties: {a: {}}}, names: {`+names+`}}}}}`))
		if err != nil {
			t.Fatal(err)
		}

		var j job.Record
		j.Handle = "a"
		j.Tool = "s__o"

		return approval.ServerOf(c, j)
	}

	if plain := digest("", ""); plain == digest("audience: live", "") || plain == digest("", "a: cents") {
		t.Error("an approval would outlast the change")
	}

	// Earlier releases have stored this digest with their jobs.
	if digest("", "") != events.Digest(`["https://s",null,null,null,"https://t","a","PUT","/"]`) {
		t.Error("an approval that waits would not outlast an upgrade")
	}
}
