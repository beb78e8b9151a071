package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// writeLiveViolations reports on a live history with violations. It gives no verdict if a server's copy is damaged,
// because a missing record looks like a broken rule.
func (c *cli) writeLiveViolations(cmd *cobra.Command, report audit.Report) error {
	got, err := askNode[struct {
		Servers []model.DamagedLogServer `json:"servers"`
	}](c, cmd, `query { servers: damagedLogServers { id problem } }`, nil)
	if err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "a damaged copy of the event log can look like a broken rule, and the copies were not checked: %v\n", err)
	}
	if len(got.Servers) == 0 {
		return c.writeReport(cmd, report, report.ViolationCount)
	}

	if err := c.writeReport(cmd, unjudged{report}, 0); err != nil {
		return err
	}

	var problems []string
	for _, s := range got.Servers {
		problems = append(problems, display.Text("server "+s.ID+" "+s.Problem))
	}

	return fmt.Errorf("%s: %s. The violations may be gaps in that copy, and not broken rules; if other servers have whole copies, audit again once it is mended",
		noVerdict, strings.Join(problems, ", and "))
}

const noVerdict = "the history cannot be judged"

// unjudged is a report whose text has no verdict. Its JSON, which has none anyway, stays as it is.
type unjudged struct{ audit.Report }

func (u unjudged) WriteText(w io.Writer) error {
	var text strings.Builder
	if err := u.Report.WriteText(&text); err != nil {
		return err
	}

	_, findings, _ := strings.Cut(text.String(), ":")
	_, err := io.WriteString(w, noVerdict+":"+findings)

	return err
}
