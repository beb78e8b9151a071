package damage_test

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// No erasure reaches a store that is set aside, or that of a server that is stopped.
func TestAMendLeavesNothingOfAnErasedCustomer(t *testing.T) {
	const (
		erasedText = "quokka-teapot"
		sparedText = "wombat-lantern"
	)
	needProgram(t)
	a := &auditor{fleet: startFleet(t, *program, 3)}
	a.keepApproving()
	a.orderOfEachKind("kim", erasedText)
	a.orderOfEachKind("lee", sparedText)

	victim := a.servers[2]
	a.checkAsLeader(victim)
	a.stop(victim)
	if len(a.filesWith(a.store(victim, ""), erasedText)) == 0 {
		t.Fatal("the customer's text is not in the store, so a search for it proves nothing")
	}
	t.Log(a.harm(victim, mailBlock, false, rand.New(rand.NewPCG(*seed, 0))))
	a.operate(a.servers[0], "erase", "--sender", "site:kim", "--yes")

	a.start(victim)
	a.awaitMend(victim, 0)
	a.awaitCurrent()

	dataDir := a.Path("data/" + victim.ID)
	if files := a.filesWith(dataDir, erasedText); len(files) > 0 {
		t.Errorf("the erased customer's text is in %q", files)
	}
	if len(a.filesWith(a.store(victim, ""), sparedText)) == 0 {
		t.Error("the other customer's text is not in the new copy")
	}
	a.expectNoAlarm(a.servers[0])
	a.expectNoAlarm(a.servers[1])
}

// filesWith searches all files below a folder, in which a server may be at work.
func (f *fleet) filesWith(dir, text string) (found []string) {
	f.T.Helper()
	f.Check(filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var content []byte
		if err == nil && entry.Type().IsRegular() {
			content, err = os.ReadFile(path)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}

		if bytes.Contains(content, []byte(text)) {
			found = append(found, strings.TrimPrefix(path, dir))
		}

		return nil
	}))

	return found
}
