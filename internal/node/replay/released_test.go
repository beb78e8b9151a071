package replay_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
)

// The shop's history is recorded again whenever the events change, so it cannot show that old exports still open. These
// histories can, for as long as they stay as the nodes of earlier builds wrote them. If a test fails on one of them,
// mend the code: never edit the file, or record it again.
func TestReleasedHistoriesAreFrozen(t *testing.T) {
	digests := map[string]string{
		"1d0bff9f":        "fbf98b405acfee65d8500656224061031de4082cc729c09f75f5c129c4136492",
		"552f964a":        "53fa420e4067847bd06214988610fc8784e5a7bfc5cf80358acc8a46e121913b",
		"6bd25686":        "b3d50929a1b47b5331ae3fb865d1f82566a6b3947914810f7025f1272fd71e64",
		"changed-company": "e5d0df01de0cfd921c7fbdd074db6c4f204f466d75af2382447945fc1e5850af",
		"killed-node":     "b579859bacf5f3b12c01208f1873432dbd9bbc9a5ec5bdf2ae6ac245aaeac728",
	}

	all := histories(t)
	for name, want := range digests {
		if got := fmt.Sprintf("%x", sha256.Sum256(all[name])); got != want {
			t.Errorf("%s.jsonl has changed (SHA-256 %s): restore it from git", name, got)
		}
	}
}

// Three nodes of release 0.4.0 wrote this history. The node that held the seat quick was killed, the seat ops used up
// a rule's total, a document was synced twice, and a conversation was left with ada.
func TestHistoryOfTheFifthRelease(t *testing.T) {
	url := serve(t, histories(t)["552f964a"])

	for _, c := range []struct{ query, want string }{
		{`{ fleet { level } }`, `"level":4`},
		{`{ tenures(handle: "quick") { edges { node { end } } } }`, `"end":"LAPSED"`},
		{`{ calls(handle: "ops") { edges { node { tool } } } }`, `"tool":"shop__order"`},
		{`{ page(path: "help/alpha.md") { text } }`, "glossy paper"},
		{`{ findConversations(handle: "chat") { edges { node { taking { person } } } } }`, `"person":"ada"`},
		{`{ findConversations(search: "alpha", first: 1) { edges { node { messages { text } } } } }`, "personal-alpha"},
	} {
		answer := ask(t, url, c.query)
		if strings.Contains(answer, `"errors"`) || !strings.Contains(answer, c.want) {
			t.Errorf("%s\ngot %s, want %s", c.query, answer, c.want)
		}
	}
}

// Three nodes of release 0.5.0 wrote this history, with an archive. The node that held the seat ops, a service, was
// killed. One issue became a pull request. Left open are a second issue's job, an approval, and three placed
// sandboxes, of which one is queued.
func TestHistoryOfTheSixthRelease(t *testing.T) {
	url := serve(t, histories(t)["1d0bff9f"])

	for _, c := range []struct{ query, want string }{
		{`{ fleet { level } }`, `"level":5`},
		{`{ tenures(handle: "ops") { edges { node { end } } } }`, `"end":"LAPSED"`},
		{`{ jobs(handle: "ops", states: [WAITING]) { edges { node { tool } } } }`, `"tool":"shop__order"`},
		{`{ jobs(handle: "packer", states: [RUNNING]) { edges { node { placed queued } } } }`, `"placed":true,"queued":true`},
		{`{ jobs(handle: "dev", states: [ENDED]) { edges { node { push { branch pushed } } } } }`, `tenure/dev/1","pushed":true`},
		{`{ jobs(handle: "dev", states: [RUNNING]) { edges { node { conversation } } } }`, `"team/shop#3"`},
		{`{ fleet { archive { head } } }`, `"head":"3639f086`},
	} {
		answer := ask(t, url, c.query)
		if strings.Contains(answer, `"errors"`) || !strings.Contains(answer, c.want) {
			t.Errorf("%s\ngot %s, want %s", c.query, answer, c.want)
		}
	}
}

// Three nodes of release 0.6.0 wrote this history, on an external broker. The node that held the seat ops was killed, and
// then removed. One issue became a pull request. Left open are two approvals, and a second issue's job with a
// checkpoint and a step.
func TestHistoryOfTheSeventhRelease(t *testing.T) {
	url := serve(t, histories(t)["6bd25686"])

	for _, c := range []struct{ query, want string }{
		{`{ fleet { level } }`, `"level":6`},
		{`{ tenures(handle: "ops") { edges { node { end } } } }`, `"end":"LAPSED"`},
		{`{ events(first: 500) { edges { node { type } } } }`, `"type":"node-removed"`},
		{`{ company { document } }`, "confine: strict"},
		{`{ jobs(handle: "ops", states: [WAITING]) { edges { node { tool } } } }`, `"tool":"shop__order"`},
		{`{ jobs(handle: "dev", states: [ENDED]) { edges { node { push { branch pushed } } } } }`, `tenure/dev/1","pushed":true`},
		{`{ jobs(handle: "dev", states: [RUNNING]) { edges { node { checkpoint { __typename } } } } }`, "JobCheckpoint"},
		{`{ jobSteps(id: "job-2bdecae4465d3467857cbe0d77009103") { steps { text } } }`, "I mend the roof."},
	} {
		answer := ask(t, url, c.query)
		if strings.Contains(answer, `"errors"`) || !strings.Contains(answer, c.want) {
			t.Errorf("%s\ngot %s, want %s", c.query, answer, c.want)
		}
	}
}
