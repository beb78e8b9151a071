package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/backup"
)

// maxIdentityFile is room for thousands of keys.
const maxIdentityFile = 1 << 20

// identityFlag is --identity, which opens encrypted backups.
type identityFlag struct {
	file string
	keys backup.Identities
}

func (f *identityFlag) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.file, "identity", "", "file with the private key of age that opens an encrypted backup")
}

// load reads the keys. Call it only once, since the file may be a pipe from a password manager.
func (f *identityFlag) load(cmd *cobra.Command) error {
	if f.file == "" {
		return nil
	}
	file, err := os.Open(f.file)
	if err != nil {
		return fmt.Errorf("--identity: %w", err)
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(interruptible(cmd, file), maxIdentityFile))
	if err == nil {
		f.keys, err = backup.ParseIdentities(text)
	}
	if err != nil {
		return fmt.Errorf("--identity %s: %w", f.file, err)
	}

	return nil
}
