package e2e_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestResize follows the how-to on loopback addresses. Between its two halves, the fleet loses two of its first servers.
func TestResize(t *testing.T) {
	t.Parallel()
	pid := os.Getpid()
	subnet := strings.TrimSuffix(netip.AddrFrom4([4]byte{127, byte(pid>>8)&63 | 64, byte(pid), 0}).String(), "0")
	blocksOf := func(page string) []docsBlock {
		blocks, _ := docsBlocks(strings.NewReplacer("10.0.0.", subnet, "\n   ", "\n").Replace(read(t, page))) // steps are indented
		return blocks
	}

	r := &serversRun{docsRun: newDocsRun(t), nodes: map[string]*running{}}
	run := func(id string) {
		r.follow(docsBlock{text: "cd fleet/" + id + " && tenure run --config node.yaml --company company.yaml\n"})
	}
	answers := func(id string) {
		r.until("tenure send writer --id "+id+" --wait=1m &>/dev/null && echo answered", "answered")
	}

	r.sh(strings.ReplaceAll("tenure init fleet --server a=NET1 --server b=NET2 --server c=NET3", "NET", subnet))
	r.exports = "export TENURE_ADDR=https://" + subnet + "1:8420 TENURE_TOKEN_FILE=fleet/admin.token SSL_CERT_FILE=fleet/ca.pem\n"
	for _, id := range []string{"a", "b", "c"} {
		run(id)
	}
	r.until("tenure server resize 5", "…(TOO_FEW_SERVERS)")

	for _, b := range blocksOf("../../docs/howto/resize.md") {
		if strings.HasPrefix(b.text, "cd fleet/d") {
			other := fileOf(t, "other.yaml", "company: {name: Other}\nroles: [{handle: a, runner: {echo: {}}}]\n")
			refusedWithoutAVote(r, "fleet/d", other, `is for company "Other"`)
		}

		if b.text == "tenure server resize 5\n" {
			r.until("tenure server ls", "…\nproblem  d has a vote but no replica…\nproblem  g has a vote but no replica…")
		}

		if b.text == "tenure server resize 3\n" {
			r.until("tenure server resize 3", "…(SERVER_ONLINE)")
			r.nodes["fleet/b"].Kill()
			r.nodes["fleet/c"].Kill()
			answers("without-two")
			r.until("tenure fleet", "…\nvoters  3 of 5 online\nwarning  the loss of one more server can stop the fleet\n…")

			run("b")
			run("c")
			r.until("tenure fleet", "…\nreplicas  5 of 5 current\nvoters  5 of 5 online\n…")
			r.nodes["fleet/d"].Kill()
			r.nodes["fleet/g"].Kill()
			r.until("tenure server resize 3 --dry-run", "would  keep the event log on a, b, c, and remove d, g from the cluster")
		}

		if b.language == "sh" {
			r.follow(b)
		}
	}

	r.sh("tenure node remove d --reason retired")
	refusedWithoutAVote(r, "fleet/d.removed-1", "company.yaml", "was removed")

	r.nodes["fleet/c"].Kill()
	answers("without-one")
	r.sh("tenure audit")
}

// refusedWithoutAVote starts a server with an empty store, which must end before it has any part in the cluster.
func refusedWithoutAVote(r *serversRun, dir, company, why string) {
	r.t.Helper()
	data := r.t.TempDir()
	said, err := r.try("cd " + dir + " && tenure run --config node.yaml --data-dir " + data + " --company " + company)
	if err == nil || !strings.Contains(said, why) {
		r.t.Errorf("got %v: %s", err, said)
	}
	if raft, _ := filepath.Glob(data + "/jetstream/*/*/_js_"); len(raft) > 0 {
		r.t.Errorf("the refused server has %s", raft)
	}

	r.until("tenure fleet", "…\nvoters  3 of 3 online\n…")
}
