package replay_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/node/replay"
)

// Opening an export: Serve then shows it to browsers and to the client of the API.
func Example() {
	dir, err := os.MkdirTemp("", "replay-*")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(dir)
	file, err := os.Open("../../../testdata/histories/killed-node.jsonl")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer file.Close()
	history, err := replay.Open(context.Background(), file, file, filepath.Join(dir, "views"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer history.Close()
	fmt.Println("the history ends in", history.Ended().Year())
	// Output: the history ends in 2026
}
