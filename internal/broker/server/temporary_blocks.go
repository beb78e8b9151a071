package server

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

// removeTemporaryBlocks removes the files that a killed server was about to rename over blocks of its streams and Raft
// logs, and the Raft logs that it was deleting. NATS neither reads nor removes them, so the messages in them would
// outlast erasure and expiry. No server may be running on the store.
func removeTemporaryBlocks(storeDir string) error {
	root := filepath.Join(storeDir, natsserver.JetStreamStoreDir)

	for _, pattern := range []string{"*/*/*/msgs/*.blk.tmp", "*/*/*/msgs/*.new", "*/_js_/.*"} {
		names, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil {
			return err
		}

		for _, name := range names {
			if err := os.RemoveAll(filepath.Join(root, name)); err != nil {
				return fmt.Errorf("the embedded broker cannot remove a temporary file; remove it by hand: %w", err)
			}
		}
	}

	return nil
}
