package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

func TestSendWarnsOfDiscardedChangesOnlyInText(t *testing.T) {
	t.Parallel()
	const discarded = `{"outcome":"done","text":"Updated.","discarded":true}`

	for _, tc := range []struct {
		cli   *cli
		reply string
		warns bool
	}{
		{&cli{now: time.Now, format: formatText}, discarded, true},
		{&cli{now: time.Now, format: formatText}, `{"outcome":"done","text":"Updated."}`, false},
		{&cli{now: time.Now, format: formatJSON}, discarded, false},
	} {
		var out strings.Builder
		cmd := &cobra.Command{}
		cmd.SetOut(&out)

		result := sendResult{ID: "m", Completion: &completion{Outcome: "done", Reply: []byte(tc.reply)}}
		if err := tc.cli.sent(cmd, result, nil, "dev", time.Second); err != nil {
			t.Fatal(err)
		}
		if got := out.String(); strings.Contains(got, outcome.ChangesDiscarded) != tc.warns || !strings.Contains(got, `"Updated."`) {
			t.Errorf("%s is shown as:\n%s", tc.reply, got)
		}
	}
}
