package forge

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

const maxPeople = 200 // whose rights are asked for one by one

// A User is an account. It is zero if that was deleted.
type User struct {
	ID    int64
	Login string
	Type  string
}

// isPerson is false for GitHub's apps, and for Gitea's own accounts, whose ids are negative.
func (u User) isPerson() bool { return u.ID > 0 && u.Type != "Bot" }

type settings struct {
	DefaultBranch string `json:"default_branch"`
	Permissions   struct{ Admin, Push bool }
}

func (c *Client) readSettings(ctx context.Context) (settings, error) {
	s, err := get[settings](ctx, c, c.at(""))
	if err == nil {
		c.newest.Store(&s)
	}
	return s, err
}

// settings returns those that were read last.
func (c *Client) settings(ctx context.Context) (settings, error) {
	if s := c.newest.Load(); s != nil {
		return *s, nil
	}
	return c.readSettings(ctx)
}

// Self returns the bot's login.
func (c *Client) Self(ctx context.Context) (_ string, err error) {
	if login := c.self.Load(); login != nil {
		return *login, nil
	}

	var self struct{ Login, Slug string }
	if c.appID == "" {
		_, err = c.call(ctx, "/user", nil, &self)
	} else {
		err = c.asApp(ctx, "/app", nil, &self)
		self.Login = self.Slug + "[bot]"
	}
	if err != nil {
		return "", err
	}
	c.self.Store(&self.Login)

	return self.Login, nil
}

// Check returns a *RefusedError if the secret, the repository, the base or the label is wrong, or if the token cannot push.
// Other errors mean that it cannot tell. It changes nothing in the repository.
func (cs *Clients) Check(ctx context.Context, repo events.RepositorySpec) error {
	c, err := cs.Of(ctx, repo)
	if err != nil {
		return err
	}
	if _, err := c.Self(ctx); err != nil {
		return err
	}
	if err := c.checkPush(ctx); err != nil {
		return err
	}
	if err := c.checkBase(ctx); err != nil {
		return err
	}
	if _, err := c.Writers(ctx, nil); err != nil {
		return err
	}

	return c.checkLabel(ctx, repo.Label)
}

// checkPush makes the first request of a push. The API only shows the rights of the account, and its token may have fewer.
func (c *Client) checkPush(ctx context.Context) error {
	cannot := misconfigured("its token cannot push", "give the bot and its secret %s the right to write the code of %s", c.secretName, c.name)
	if s, err := c.readSettings(ctx); err != nil || c.gitea && !s.Permissions.Push { // Gitea lets a reader begin a push
		return cmp.Or(err, cannot)
	}

	token, err := c.token(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, c.web+".git/info/refs?service=git-receive-pack", nil)
	if err != nil {
		return err
	}
	r.SetBasicAuth("x-access-token", token)

	response, err := c.send(r, token)
	if Status(err) != 0 {
		return cannot
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode >= http.StatusMultipleChoices { // the holder's git follows no redirect
		return c.failure(r, response.StatusCode, "")
	}

	return nil
}

func (c *Client) checkLabel(ctx context.Context, label string) error {
	labels, err := list[Label](ctx, c, c.at("/labels"), byTotal)
	if err != nil || (Issue{Labels: labels}).Has(label) {
		return err
	}

	// Gitea does not list an organization's labels.
	issues, err := get[[]Issue](ctx, c, c.at("/issues?state=all&labels=%s", url.QueryEscape(label)))
	if err != nil || slices.ContainsFunc(issues, func(i Issue) bool { return i.Has(label) }) {
		return err
	}

	return misconfigured("it lacks the label", "create the label %q in %s or put it on an issue there, or correct repository.label", label, c.name)
}

// Writers says, by login, which of the users are people who may write to the repository now.
func (c *Client) Writers(ctx context.Context, users []User) (map[string]bool, error) {
	if !c.gitea {
		return c.askForEach(ctx, users)
	}

	// Gitea's assignees are its writers, unless a team may only read.
	team, err := c.readingTeam(ctx)
	if err != nil {
		return nil, err
	}
	if team == "" {
		return c.assignees(ctx)
	}

	// It shows the rights of others only to administrators, and understates those that come from a team.
	if s, err := c.settings(ctx); err != nil || !s.Permissions.Admin {
		return nil, cmp.Or(err, misconfigured("its writers cannot be told from its readers", "the team %q may not write the code of %s, "+
			"so make the bot an administrator there, and add the people who instruct it as collaborators", team, c.name))
	}

	return c.askForEach(ctx, users)
}

func (c *Client) askForEach(ctx context.Context, users []User) (map[string]bool, error) {
	writes := map[string]bool{}
	for _, u := range users {
		if u.isPerson() {
			writes[u.Login] = false
		}
	}

	if len(writes) > maxPeople {
		return nil, fmt.Errorf("%d people have commented: %w", len(writes), ErrTooLong)
	}
	for login := range writes {
		right, err := get[struct{ Permission string }](ctx, c, c.at("/collaborators/%s/permission", url.PathEscape(login)))
		if Status(err) == http.StatusNotFound { // the account is gone, unless the token has lost the repository
			_, err = c.readSettings(ctx)
		}
		if err != nil {
			return nil, err
		}
		writes[login] = mayWrite(right.Permission)
	}

	return writes, nil
}

func mayWrite(permission string) bool {
	return slices.Contains([]string{"write", "admin", "owner"}, permission)
}

// readingTeam returns the name of a team in Gitea that has the repository and may not write its code, or "".
func (c *Client) readingTeam(ctx context.Context) (string, error) {
	type team struct {
		Name, Permission string
		Units            map[string]string `json:"units_map"`
	}
	teams, err := get[[]team](ctx, c, c.at("/teams"))
	if Status(err) == http.StatusMethodNotAllowed { // no organization owns the repository
		return "", nil
	}
	for _, t := range teams {
		if !mayWrite(cmp.Or(t.Units["repo.code"], t.Permission)) {
			return t.Name, err
		}
	}

	return "", err
}

func (c *Client) assignees(ctx context.Context) (map[string]bool, error) {
	users, err := get[[]User](ctx, c, c.at("/assignees"))
	writes := map[string]bool{}
	for _, u := range users {
		writes[u.Login] = u.isPerson()
	}

	return writes, err
}
