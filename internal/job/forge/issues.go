package forge

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An Issue is as one answer had it.
type Issue struct {
	Number      int
	Title, Body string
	State       string
	User        User
	Labels      []Label
	Updated     time.Time `json:"updated_at"`   // in whole seconds, like all times of a forge
	Pull        *struct{} `json:"pull_request"` // not nil if it is a pull request
	Assets      []Asset

	version textVersion
}

// An Asset is a file that is attached to a text. Only Gitea lists them, and a text need not link to its own.
type Asset struct{ Name string }

// A Label marks issues.
type Label struct{ Name string }

// Open is the state of an issue or a pull request that is neither closed nor merged.
const Open = "open"

// Has reports whether the issue has a label.
func (i Issue) Has(label string) bool {
	return slices.ContainsFunc(i.Labels, func(l Label) bool { return strings.EqualFold(l.Name, label) })
}

// Labelled lists the open issues and pull requests that have a label, oldest first.
func (c *Client) Labelled(ctx context.Context, label string) ([]Issue, error) {
	path := c.at("/issues?state=open&labels=%s", url.QueryEscape(label))
	issues, err := list[Issue](ctx, c, path, byTotal)
	slices.SortFunc(issues, func(a, b Issue) int { return cmp.Compare(a.Number, b.Number) })

	// Gitea lists every issue for a label that does not exist.
	return slices.DeleteFunc(issues, func(i Issue) bool { return !i.Has(label) }), err
}

// Issue reads an issue, or returns ErrGone.
func (c *Client) Issue(ctx context.Context, number int) (Issue, error) {
	issue, err := get[Issue](ctx, c, c.at("/issues/%d", number))
	if err == nil {
		issue.version = c.texts.versionOf(issue)
	}

	return issue, c.orGone(ctx, err)
}

// orGone tells a missing issue from a token that cannot see the repository, which gets the same status.
func (c *Client) orGone(ctx context.Context, err error) error {
	if !slices.Contains([]int{http.StatusNotFound, http.StatusGone, http.StatusMovedPermanently}, Status(err)) {
		return err
	}
	_, err = get[[]struct{}](ctx, c, c.at("/issues"))

	return cmp.Or(err, ErrGone)
}

// A Labelling is the event in which an issue got a label.
type Labelling struct {
	ID int64
	By User
	At time.Time

	label   string
	history []issueEvent // in which it was found
}

type issueEvent struct {
	ID    int64
	At    time.Time `json:"created_at"`
	Label Label

	// GitHub's fields.
	Event  string
	Actor  User
	Source struct{ Issue Issue } // which mentions this issue; only the timeline has it

	// Gitea's fields.
	Type string
	Body string // "1" if the label was added
	User User
	From Issue `json:"ref_issue"` // which mentions this issue
}

func (c *Client) history(ctx context.Context, issue int) ([]issueEvent, error) {
	path := c.at("/issues/%d/events", issue)
	if c.gitea {
		path = c.at("/issues/%d/timeline", issue)
	}
	return floodable[issueEvent](ctx, c, path, untilEmpty)
}

// Labelling returns the newest labelling of an issue with a label, or the zero value.
func (c *Client) Labelling(ctx context.Context, issue int, label string) (newest Labelling, _ error) {
	history, err := c.history(ctx, issue)
	if err != nil {
		return newest, err
	}

	for _, l := range labellingsIn(history, label) {
		if l.ID > newest.ID {
			newest = l
		}
	}

	return newest, nil
}

// All lists the issue's labellings with the label of l.
func (l Labelling) All() []Labelling { return labellingsIn(l.history, l.label) }

func labellingsIn(history []issueEvent, label string) (all []Labelling) {
	for _, e := range history {
		added := e.Event == "labeled" || (e.Type == "label" && e.Body == "1")
		if added && strings.EqualFold(e.Label.Name, label) {
			all = append(all, Labelling{ID: e.ID, By: cmp.Or(e.Actor, e.User), At: e.At, label: label, history: history})
		}
	}

	return all
}

// RenamedBy lists those who have changed an issue's title after a labelling.
func (c *Client) RenamedBy(ctx context.Context, issue int, after Labelling) (users []User, _ error) {
	history, err := c.history(ctx, issue)
	for _, e := range history {
		if e.ID > after.ID && (e.Event == "renamed" || e.Type == "change_title") {
			users = append(users, cmp.Or(e.Actor, e.User))
		}
	}
	return users, err
}

// A Comment is on an issue, on a pull request, or on a line of its changes.
type Comment struct {
	ID     int64
	User   User
	Body   string
	At     time.Time `json:"created_at"`
	URL    string    `json:"html_url"`
	Assets []Asset

	Path  string
	Place Place `json:"-"`
}

// Comments lists those of an issue or a pull request.
func (c *Client) Comments(ctx context.Context, number int) ([]Comment, error) {
	return floodable[Comment](ctx, c, c.at("/issues/%d/comments", number), unpaged)
}

// FindComment returns a comment that matches, of those written or edited since a time. It returns nil if there is none.
func (c *Client) FindComment(ctx context.Context, number int, since time.Time, match func(Comment) bool) (found *Comment, _ error) {
	path := c.at("/issues/%d/comments?since=%s", number, since.UTC().Format(time.RFC3339))
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	_, err := listIn(ctx, c, path, unpaged, func(page []Comment) []struct{} {
		if i := slices.IndexFunc(page, match); i >= 0 {
			found = &page[i]
			stop() // no further page is read
		}
		return make([]struct{}, len(page))
	})
	if found != nil {
		return found, nil
	}

	return nil, err
}

// AddComment comments on an issue or a pull request.
func (c *Client) AddComment(ctx context.Context, number int, body string) (added Comment, err error) {
	_, err = c.call(ctx, c.at("/issues/%d/comments", number), map[string]string{"body": body}, &added)
	return added, err
}

func decimal(id int64) string { return strconv.FormatInt(id, 10) }
