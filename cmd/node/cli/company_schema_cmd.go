package cli

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/companyschema"
)

func companySchemaCommand() *cobra.Command {
	return withoutArgs(&cobra.Command{
		Use:   "schema",
		Short: "print the JSON Schema of the company file",
		Long: `Prints a JSON Schema with which editors complete and check a company file. No node is
asked. Save it beside the file, and begin the file with this line:

  # yaml-language-server: $schema=company.schema.json`,
		Example: "  tenure company schema > company.schema.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := io.WriteString(cmd.OutOrStdout(), companyschema.JSON())
			return err
		},
	})
}
