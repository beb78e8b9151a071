package replay_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/test/replaytest"
)

// A replay of a recorded history gives the answers that its fleet gave.
func TestLiveAndReplayedAnswersAgree(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/histories/*.answers.json")
	if len(files) == 0 {
		t.Fatal("no history has its answers")
	}
	for _, file := range files {
		answers, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		url := serve(t, histories(t)[strings.TrimSuffix(filepath.Base(file), ".answers.json")])
		if err := replaytest.Compare(func(query string) ([]byte, error) { return []byte(ask(t, url, query)), nil }, answers); err != nil {
			t.Errorf("%s:\n%v", file, err)
		}
	}
}
