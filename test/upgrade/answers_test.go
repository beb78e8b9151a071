package upgrade_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// answer returns what ask learns about a build. A release never changes, so its answers are kept in its folder, which
// saves later runs thousands of program starts. The current build is asked every time.
//
// question must name everything besides the build that the answer depends on. ask must end the test if it gets no answer.
func (b build) answer(t *testing.T, question string, ask func() string) string {
	t.Helper()
	if b == current {
		return ask()
	}

	file := filepath.Join(b.dir(), "_answers", events.DigestAll(question))
	if kept, err := os.ReadFile(file); err == nil {
		return string(kept)
	}

	answer := ask()
	if err := writeAtomically(file, answer); err != nil {
		t.Fatal(err)
	}

	return answer
}

// writeAtomically never shows a part of the text to the other checkouts that share the folder.
func writeAtomically(file, text string) error {
	dir := filepath.Dir(file)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	draft, err := os.CreateTemp(dir, "draft-")
	if err != nil {
		return err
	}
	defer draft.Close()

	if _, err := draft.WriteString(text); err != nil {
		return err
	}
	if err := draft.Sync(); err != nil {
		return err
	}

	return os.Rename(draft.Name(), file)
}
