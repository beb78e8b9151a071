package repository

import (
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// assignment returns what the launch for some mail of the thread gets.
func (t *thread) assignment(ctx context.Context, c *forge.Client, mail []string) (job.Assignment, error) {
	base, aboutBase, err := t.readBase(ctx, c)
	if err != nil {
		return job.Assignment{}, err
	}

	aboutAttachments, attached := t.attachments(mail)
	notes := slices.DeleteFunc([]string{aboutBase, aboutAttachments, t.aboutSilence(mail)}, func(note string) bool { return note == "" })

	return job.Assignment{
		Ref: refPrefix + t.branch, Base: base, Attachments: attached,
		Background: t.background(mail), Notes: strings.Join(notes, " "), Subject: t.subject(),
	}, nil
}
