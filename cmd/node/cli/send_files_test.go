package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestSendWarnsOfTextThatAModelWillNotGet(t *testing.T) {
	t.Parallel()
	for data, warns := range map[string]bool{
		"Caf\xe9,5\x80\r\n":          true,
		"Café,5€\r\n":                false,
		"\xff\xfeC\x00\xe9\x00":      false,
		"PK\x03\x04\x00\xe9 archive": false,
	} {
		path := filepath.Join(t.TempDir(), "a.csv")
		if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}

		var stderr strings.Builder
		cmd := &cobra.Command{}
		cmd.SetErr(&stderr)
		files, err := readUploads(cmd, sendFlags{attach: []string{path}})
		if err != nil || len(files) != 1 || string(files[0].Data) != data {
			t.Fatalf("%q: got %v, %v", data, files, err)
		}
		if strings.Contains(stderr.String(), "save it as UTF-8") != warns {
			t.Errorf("%q: it printed %q", data, &stderr)
		}
	}
}
