package forge

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
)

// Base returns the name of the branch into which new pull requests go.
func (c *Client) Base(ctx context.Context) (string, error) {
	if c.base != "" {
		return c.base, nil
	}

	return c.DefaultBranch(ctx)
}

// checkBase returns a *RefusedError with the status 404 if the role's base does not exist. The token must just have read the repository.
func (c *Client) checkBase(ctx context.Context) error {
	if c.base == "" {
		return nil
	}

	_, err := get[struct{}](ctx, c, c.at("/branches/%s", url.PathEscape(c.base)))
	if status := Status(err); status == http.StatusNotFound || status == http.StatusMovedPermanently { // GitHub redirects a renamed one
		advice := fmt.Sprintf("create the branch %q in %s, or correct repository.base", c.base, c.name)
		return &RefusedError{Status: http.StatusNotFound, Problem: "it lacks the base branch", Detail: advice}
	}

	return err
}

// WriterChoseBase reports whether the bot or a writer is known to have chosen the base that p was read with. A reader can open a
// pull request into any branch, and move her own. On Gitea, a team that may only read the code can have the right to move all others.
func (c *Client) WriterChoseBase(ctx context.Context, p Pull) (bool, error) {
	self, err := c.Self(ctx)
	if err != nil {
		return false, err
	}

	choosers, err := c.choosersOf(ctx, p)
	if errors.Is(err, ErrTooLong) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	choosers = slices.DeleteFunc(choosers, func(u User) bool { return u.Login == self })
	if len(choosers) == 0 {
		return true, nil
	}

	writers, err := c.Writers(ctx, choosers)
	if err != nil {
		return false, err
	}

	return !slices.ContainsFunc(choosers, func(u User) bool { return !writers[u.Login] }), nil
}

// choosersOf returns the author of a pull request, and on Gitea also the person who has last moved it to its base.
func (c *Client) choosersOf(ctx context.Context, p Pull) ([]User, error) {
	if !c.gitea {
		return []User{p.User}, nil
	}

	type move struct {
		Type string
		User User
		To   string `json:"new_ref"`
	}
	timeline, err := floodable[move](ctx, c, c.at("/issues/%d/timeline", p.Number), untilEmpty)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Backward(timeline) {
		if e.Type == "change_target_branch" && e.To == p.Base.Ref {
			return []User{p.User, e.User}, nil
		}
	}

	return []User{p.User}, nil
}
