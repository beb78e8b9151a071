package repository

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/channel"
)

// A comment shows only the first digits of a commit's hash. Both forges link those to the commit.
const (
	fullHash  = 40
	shortHash = 10
)

// postText returns the text of a post as the readers of an issue get it. ended is the job whose last word it is.
func postText(p channel.Post, ended job.Record) string {
	if !p.CapResets.IsZero() { // outsiders may read it, so it has no amounts
		return fmt.Sprintf("%s\n\nA spending limit is reached. The work goes on when the limit resets at %s, or sooner if it is raised.",
			p.Text, p.CapResets.UTC().Format("15:04 UTC on 2 January"))
	}

	commit := ended.Push.New
	if rest, pushed := strings.CutPrefix(p.Text, "Pushed "+commit); pushed && len(commit) == fullHash {
		return "Pushed " + commit[:shortHash] + rest
	}

	return p.Text
}
