package coding

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
)

var errBaseChanged = errors.New("repository.base changed while the command ran, and the new base lacks the commit from which the command started")

// checkStart fails if a new branch would carry the commits of the role's former base into a pull request for its present one.
func (p *publisher) checkStart(ctx context.Context) error {
	if p.j.Push.Old != "" || p.repo.Base == p.j.Spec.Repository.Base {
		return nil
	}

	base, err := p.Repositories.Git.Read(ctx, p.repo, events.JobPush{New: p.j.Push.Start})
	if err == nil && !base.HasNew {
		return errBaseChanged
	}

	return err
}
