package forge

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"time"
)

const maxReviews = 300 // Gitea needs a request for each

// A Pull is a pull request. Its Number is 0 if there is none.
type Pull struct {
	Number     int
	State      string
	URL        string    `json:"html_url"`
	Updated    time.Time `json:"updated_at"`
	Head, Base struct {
		Ref, Label, SHA string
		Repo            struct{ ID int64 }
	}
}

// branchOf returns the branch of a pull request, or "" if that is in a fork.
func (c *Client) branchOf(p Pull) string {
	switch {
	case p.Head.Repo.ID != p.Base.Repo.ID:
		return ""
	case c.gitea: // its Ref changes when the branch is deleted
		return p.Head.Label
	}
	return p.Head.Ref
}

// OpenPulls returns when each open pull request was last changed, by its branch. It leaves out those from forks.
func (c *Client) OpenPulls(ctx context.Context) (map[string]time.Time, error) {
	if known := c.branches.Load(); c.gitea && known != nil {
		if updated, err := c.knownPulls(ctx, *known); updated != nil || err != nil {
			return updated, err
		}
	}

	pulls, err := list[Pull](ctx, c, c.at("/pulls?state=open"), byTotal)
	if err != nil {
		return nil, err
	}

	branches := map[int]string{}
	updated := map[string]time.Time{}
	for _, p := range pulls {
		branches[p.Number] = c.branchOf(p)
		noteUpdate(updated, c.branchOf(p), p.Updated)
	}
	c.branches.Store(&branches)

	return updated, nil
}

// knownPulls lists the pull requests as issues, for which Gitea need not run git. It returns nil if one of them is new.
func (c *Client) knownPulls(ctx context.Context, branches map[int]string) (map[string]time.Time, error) {
	pulls, err := list[Issue](ctx, c, c.at("/issues?state=open&type=pulls"), byTotal)
	updated := map[string]time.Time{}
	for _, p := range pulls {
		branch, known := branches[p.Number]
		if !known {
			return nil, err
		}
		noteUpdate(updated, branch, p.Updated)
	}

	return updated, err
}

func noteUpdate(updated map[string]time.Time, branch string, at time.Time) {
	if branch != "" && at.After(updated[branch]) {
		updated[branch] = at
	}
}

// PullOf returns the pull request for an issue's branch, with any base and in any state. It prefers an open one.
func (c *Client) PullOf(ctx context.Context, issue int, branch string) (found Pull, err error) {
	var pulls []Pull
	if c.gitea {
		pulls, err = c.giteaPulls(ctx, issue, branch)
	} else {
		pulls, err = list[Pull](ctx, c, c.at("/pulls?state=all&head=%s", url.QueryEscape(path.Dir(c.name)+":"+branch)), byTotal)
	}

	for _, p := range pulls {
		better := found.Number == 0 || found.State != Open && p.State == Open
		if better && c.branchOf(p) == branch {
			found = p
		}
	}

	return found, err
}

// giteaPulls lists the candidates for PullOf. Gitea finds a pull request only by its base and head together, so one with
// another base is found through its mention of the issue.
func (c *Client) giteaPulls(ctx context.Context, issue int, branch string) (pulls []Pull, _ error) {
	add := func(path string) error {
		p, err := get[Pull](ctx, c, path)
		if Status(err) == http.StatusNotFound {
			return nil
		}
		pulls = append(pulls, p)
		return err
	}

	s, err := c.settings(ctx)
	if err == nil {
		err = add(c.at("/pulls/%s/%s", url.PathEscape(s.DefaultBranch), branch))
	}
	if err != nil || len(pulls) > 0 && pulls[0].State == Open {
		return pulls, err
	}

	self, err := c.Self(ctx)
	if err != nil {
		return nil, err
	}
	history, err := c.history(ctx, issue)
	for _, e := range history {
		if err == nil && e.Type == "pull_ref" && e.From.User.Login == self {
			err = add(c.at("/pulls/%d", e.From.Number))
		}
	}

	return pulls, err
}

// DefaultBranch reads the name of the repository's default branch.
func (c *Client) DefaultBranch(ctx context.Context) (string, error) {
	s, err := c.readSettings(ctx)
	return s.DefaultBranch, err
}

// AddPull opens a pull request. Simultaneous calls for one branch may each open one.
func (c *Client) AddPull(ctx context.Context, base, branch, title, body string) (added Pull, err error) {
	_, err = c.call(ctx, c.at("/pulls"), map[string]string{"base": base, "head": branch, "title": title, "body": body}, &added)
	return added, err
}

// A Review has been submitted.
type Review struct {
	Comment
	Settled bool // it approves, or was dismissed
	// Lines are its comments on lines. Gitea adds the later replies to them, whoever wrote those.
	Lines []Comment
}

type review struct {
	Comment
	State     string
	Submitted time.Time `json:"submitted_at"` // on Gitea, when its first line comment was drafted

	// Gitea's fields.
	Updated   time.Time `json:"updated_at"`
	Dismissed bool
	Lines     int `json:"comments_count"`
}

type lineComment struct {
	Comment
	Review       int64 `json:"pull_request_review_id"`
	OriginalLine int   `json:"original_line"`
	Position     int   // on Gitea, the line
}

// Reviews lists those of a pull request, without drafts.
func (c *Client) Reviews(ctx context.Context, pull int) (reviews []Review, _ error) {
	all, err := list[review](ctx, c, c.at("/pulls/%d/reviews", pull), byTotal)
	all = slices.DeleteFunc(all, func(r review) bool { return r.State == "PENDING" || r.State == "REQUEST_REVIEW" })
	if err != nil || len(all) == 0 {
		return nil, err
	}
	lines, err := c.lineComments(ctx, pull, all)
	if err != nil {
		return nil, err
	}

	slices.SortFunc(lines, func(a, b lineComment) int { return cmp.Compare(a.ID, b.ID) })
	byReview := map[int64][]Comment{}
	for _, l := range lines {
		l.Line = cmp.Or(l.Line, l.OriginalLine)
		if c.gitea {
			l.Line = l.Position
		}
		byReview[l.Review] = append(byReview[l.Review], l.Comment)
	}

	for _, r := range all {
		r.At = r.Submitted
		if c.gitea {
			r.At = r.Updated
		}
		settled := r.State == "APPROVED" || r.State == "DISMISSED" || r.Dismissed
		reviews = append(reviews, Review{Comment: r.Comment, Settled: settled, Lines: byReview[r.ID]})
	}

	return reviews, nil
}

func (c *Client) lineComments(ctx context.Context, pull int, reviews []review) (all []lineComment, _ error) {
	if !c.gitea {
		return list[lineComment](ctx, c, c.at("/pulls/%d/comments", pull), byTotal)
	}
	if len(reviews) > maxReviews {
		return nil, fmt.Errorf("%d reviews: %w", len(reviews), ErrTooLong)
	}

	for _, r := range reviews {
		if r.Lines == 0 {
			continue
		}
		lines, err := get[[]lineComment](ctx, c, c.at("/pulls/%d/reviews/%d/comments", pull, r.ID))
		if err != nil {
			return nil, err
		}
		all = append(all, lines...)
	}

	return all, nil
}
