package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// companyToCheck reads the file of --company. Without that flag it reads company.yaml beside the node file, where
// `tenure init` writes it. Nobody has asked about that one, so it counts as empty if it is missing or wrong.
func companyToCheck(cmd *cobra.Command) (path string, _ company.Company, _ error) {
	path, _ = cmd.Flags().GetString("company") // the command has both flags
	nodeFile, _ := cmd.Flags().GetString("config")
	named := cmd.Flags().Changed("company")
	if !named {
		path = filepath.Join(filepath.Dir(nodeFile), "company.yaml")
	}

	_, c, err := readCompanyFile(path)
	if err != nil && named {
		return "", company.Company{}, err
	}

	return path, c, nil
}

// readCompanyFile reads a file as a node's start would.
func readCompanyFile(path string) (text []byte, _ company.Company, _ error) {
	doc, err := roster.ReadDocument(path)
	if err != nil {
		return nil, company.Company{}, err
	}

	c, _, err := roster.Pack(doc.Name, doc.Text)
	if err != nil {
		return nil, company.Company{}, &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}

	return doc.Text, c, nil
}

// lackingSecrets warns of the secrets that a company file names and a node does not have. That is no error, since
// other nodes may run the seats that need them. A secrets.command is not run.
func lackingSecrets(from nodeconfig.SecretsSection, file string, names []string) string {
	if len(from.Command) > 0 {
		return ""
	}

	fix := "set secrets.dir or secrets.command"
	if from.Dir != "" {
		fix = "write each into a file of that name in " + display.Text(from.Dir) + ", with mode 600"
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			_, err := os.Stat(filepath.Join(from.Dir, name))
			return !errors.Is(err, fs.ErrNotExist)
		})
	}
	if len(names) == 0 {
		return ""
	}

	return fmt.Sprintf("warning: %s names secrets that this node does not have: %s; %s\n", display.Text(file), strings.Join(names, ", "), fix)
}
