package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestPageSync(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(shopDir+"help")); err != nil {
		t.Fatal(err)
	}
	for i := range 110 { // more than one page of the list
		writeFile(t, filepath.Join(dir, fmt.Sprint("a", i, ".md")), "Nothing.")
	}
	node := startFleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", `company: {name: Acme}
estate: {}
roles: [{handle: support, documents: [help/], runner: {exec: [sh, -c, 'read -r _; echo "{\"type\":\"done\"}"']}}]
`))
	node.awaitReady()
	run := func(line string, code int, want string) {
		t.Helper()
		out, errs, got := node.tenure(strings.Fields(strings.ReplaceAll(line, "DIR", dir))...)
		if got != code || !regexp.MustCompile(want).MatchString(out+errs) {
			t.Errorf("%s: exit %d with\n%s%s\nwant %d with %s", line, got, out, errs, code, want)
		}
	}

	run("page sync DIR", 2, "--to: write a prefix")
	run("page sync DIR/none --to help/", 1, "no such")
	run("page sync DIR --to help/ --dry-run", 0, "dry run, nothing was changed: 114 created")
	run("page sync DIR --to /help", 0, "created +help/payment.html(?s:.*)114 created")
	run("page sync DIR --to help/", 0, "^0 created, 0 updated, 0 deleted, 114 unchanged")
	run(`send support --id m --data {"text":"PayPal?"} --wait`, 0, "done")
	run("turn show support m", 0, "documents.*\n +page +│ help/payment.html, version 1\n +text +│ # Payment")

	misspelt := fileOf(t, "draft.yaml", "company: {name: Acme}\nestate: {}\nroles: [{handle: support, documents: [hel, help], runner: {exec: [sh]}}]")
	run("company apply --dry-run "+misspelt, 0, `documents: hel has no pages.*\n$`)

	run("page put help/returns.md --version 1 --file DIR/a0.md", 0, "2, by")
	writeFile(t, filepath.Join(dir, "shipping.md"), "By pigeon.")
	writeFile(t, filepath.Join(dir, "papier.txt"), "\x00\x01")
	os.Remove(filepath.Join(dir, "payment.html"))
	run("page sync DIR --to help/", 1, "failed +- +papier.txt.*\nskipped +help/returns.md.*edited.*\nupdated +help/shipping.md.*\nskipped +help/payment.html.*--delete(?s:.*)1 document could not be read")
	os.Remove(filepath.Join(dir, "papier.txt"))
	run("page sync DIR --to help/ --force --delete -o json", 0, `"deleted": 2,(?s:.*)"updated": 1`)
	run("page get help/returns.md", 0, "^# Returns")
	run("page get help/payment.html", 1, "UNKNOWN_RECORD")

	for i := range 52 {
		writeFile(t, filepath.Join(dir, fmt.Sprintf("%02d.png", i)), "")
	}
	run("page sync DIR --to help/", 0, "^note: files of pictures.*: 00.png, .*49.png and 2 more.*\n0 created.* 0 skipped")
	run("page sync DIR --to help/ -o json", 0, `"kind": "media",(?s:.*)"51.png"(?s:.*)"skipped": 0`)
	run("page sync DIR --to help/ -o jsonl", 0, "^note: files of pictures")
}
