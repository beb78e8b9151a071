package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// A command has one client, and the end of the program releases it.
func TestACommandHasOneClient(t *testing.T) {
	c := program()
	c.timeout = defaultTimeout
	first, err := c.client(&cobra.Command{})
	if err != nil {
		t.Fatal(err)
	}
	if second, _ := c.client(&cobra.Command{}); second != first {
		t.Error("a second client was made")
	}
	c.run(t.Context(), []string{"version"}, strings.NewReader(""), io.Discard, io.Discard)
	if c.node != nil {
		t.Error("the client outlives the command")
	}
}
