package repository

import (
	"context"

	"github.com/seat-tenure/tenure/internal/job"
)

// summaryOf returns what the agent has said about the work of j, or "". It is not defused.
func (is *Issues) summaryOf(context.Context, job.Record) (string, error) { return "", nil }

// description returns the body of a pull request. Only lead may act on the forge.
func description(lead, summary string) string { return lead }

// subject returns the subject of the commit for what the command leaves uncommitted, or "".
func (t *thread) subject() string { return "" }

// aboutSilence tells the command how it can leave some mail unanswered, or returns "".
func (t *thread) aboutSilence(mail []string) string { return "" }
