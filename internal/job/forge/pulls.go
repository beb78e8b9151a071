package forge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const maxReviews = 300 // with line comments, for each of which Gitea needs a request

const quotedLines = 4 // of a diff, unless a range has more; both forges show as many

// A Pull is a pull request. Its Number is 0 if there is none.
type Pull struct {
	Number     int
	State      string
	User       User
	Merged     time.Time `json:"merged_at"`
	URL        string    `json:"html_url"`
	Created    time.Time `json:"created_at"`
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
	if known := c.branches.Load(); known != nil {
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
	if c.gitea {
		c.branches.Store(&branches)
	}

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

// PullOf returns the pull request for an issue's branch, with any base. It prefers an open one. A reader can open and close
// one too, so hers counts only if it is merged, or if it is open and there is no other. issue is 0 if the branch has none.
func (c *Client) PullOf(ctx context.Context, issue int, branch string) (Pull, error) {
	self, err := c.Self(ctx)
	if err != nil {
		return Pull{}, err
	}

	var pulls []Pull
	if c.gitea {
		pulls, err = c.giteaPulls(ctx, issue, branch, self)
	} else {
		pulls, err = c.githubPulls(ctx, branch)
	}
	if err != nil {
		return Pull{}, err
	}
	pulls = slices.DeleteFunc(pulls, func(p Pull) bool { return c.branchOf(p) != branch })

	var others []User
	for _, p := range pulls {
		if p.User.Login != self {
			others = append(others, p.User)
		}
	}
	var writers map[string]bool
	if len(others) > 0 {
		writers, err = c.Writers(ctx, others)
	}
	if err != nil && !errors.Is(err, ErrTooLong) { // so many authors are readers
		return Pull{}, err
	}

	return choosePull(pulls, self, writers), nil
}

func choosePull(pulls []Pull, self string, writers map[string]bool) Pull {
	var closed, ofReader Pull
	for _, p := range pulls {
		switch trusted := p.User.Login == self || writers[p.User.Login]; {
		case trusted && p.State == Open:
			return p
		case trusted || !p.Merged.IsZero():
			closed = cmp.Or(closed, p)
		case p.State == Open:
			ofReader = p
		}
	}

	return cmp.Or(closed, ofReader)
}

// githubPulls lists the candidates for PullOf: only the open ones, if a reader has opened and closed too many.
func (c *Client) githubPulls(ctx context.Context, branch string) ([]Pull, error) {
	head := url.QueryEscape(path.Dir(c.name) + ":" + branch)
	pulls, err := floodable[Pull](ctx, c, c.at("/pulls?state=all&head=%s", head), byTotal)
	if errors.Is(err, ErrTooLong) {
		return list[Pull](ctx, c, c.at("/pulls?state=open&head=%s", head), byTotal)
	}

	return pulls, err
}

// giteaPulls lists the candidates for PullOf. Gitea finds a pull request only by its base and head together, and then only the
// oldest. Others are found through the bot's mentions of the issue, or in the list of pull requests, unless those lists are too long.
func (c *Client) giteaPulls(ctx context.Context, issue int, branch, self string) (pulls []Pull, _ error) {
	isOwnAndOpen := func(p Pull) bool { return p.State == Open && p.User.Login == self }

	s, err := c.settings(ctx)
	if err == nil {
		pulls, err = c.pullAt(ctx, c.at("/pulls/%s/%s", url.PathEscape(cmp.Or(c.base, s.DefaultBranch)), branch))
	}
	if err != nil || slices.ContainsFunc(pulls, isOwnAndOpen) {
		return pulls, err
	}

	mentioned, err := c.giteaMentions(ctx, issue, self)
	if err != nil {
		return nil, err
	}
	pulls = slices.DeleteFunc(append(pulls, mentioned...), func(p Pull) bool { return c.branchOf(p) != branch })

	mayHideOthers := issue == 0 || (len(pulls) > 0 && pulls[0].State != Open)
	if !mayHideOthers || slices.ContainsFunc(pulls, isOwnAndOpen) {
		return pulls, nil
	}

	state := Open
	if len(pulls) > 0 && pulls[0].User.Login != self {
		state = "all" // a writer's closed one may be hidden behind a reader's
	}
	others, err := floodable[Pull](ctx, c, c.at("/pulls?state=%s", state), byTotal)
	if err != nil && !errors.Is(err, ErrTooLong) {
		return nil, err
	}

	return append(pulls, others...), nil
}

// giteaMentions reads the bot's pull requests that mention an issue, or none if its timeline is too long.
func (c *Client) giteaMentions(ctx context.Context, issue int, self string) ([]Pull, error) {
	if issue == 0 {
		return nil, nil
	}

	history, err := c.history(ctx, issue)
	if errors.Is(err, ErrTooLong) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	return c.mentioning(ctx, history, self)
}

// pullAt returns one pull request, or none.
func (c *Client) pullAt(ctx context.Context, path string) ([]Pull, error) {
	p, err := get[Pull](ctx, c, path)
	if Status(err) == http.StatusNotFound {
		return nil, nil
	}
	return []Pull{p}, err
}

// mentioning reads the bot's pull requests that an issue's timeline names. A mention from another repository yields a wrong one.
func (c *Client) mentioning(ctx context.Context, timeline []issueEvent, self string) (pulls []Pull, _ error) {
	for _, e := range timeline {
		from := e.Source.Issue
		if e.Type == "pull_ref" {
			from = e.From
		}
		if from.Pull == nil || from.User.Login != self {
			continue
		}

		found, err := c.pullAt(ctx, c.at("/pulls/%d", from.Number))
		if err != nil {
			return nil, err
		}
		pulls = append(pulls, found...)
	}

	return pulls, nil
}

// BranchesFor lists the branches of the bot's pull requests that mention an issue, or none if its timeline is too long. Neither
// forge can search for a branch by a pattern, and that of a closed one may be deleted. l is the issue's labelling.
func (c *Client) BranchesFor(ctx context.Context, issue int, l Labelling) (branches []string, _ error) {
	timeline := l.history // on GitHub that lacks the mentions
	self, err := c.Self(ctx)
	if err == nil && !c.gitea {
		timeline, err = floodable[issueEvent](ctx, c, c.at("/issues/%d/timeline", issue), untilEmpty)
	}
	if errors.Is(err, ErrTooLong) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	pulls, err := c.mentioning(ctx, timeline, self)
	if err != nil {
		return nil, err
	}
	for _, p := range pulls {
		if p.User.Login == self && !slices.Contains(branches, c.branchOf(p)) {
			branches = append(branches, c.branchOf(p))
		}
	}

	return branches, nil
}

// DefaultBranch reads the name of the repository's default branch.
func (c *Client) DefaultBranch(ctx context.Context) (string, error) {
	s, err := c.readSettings(ctx)
	return s.DefaultBranch, err
}

// AddPull opens a pull request. Simultaneous calls for one branch may each open one.
func (c *Client) AddPull(ctx context.Context, base, branch, title, body string) (added Pull, err error) {
	_, err = c.call(ctx, c.at("/pulls"), map[string]string{"base": base, "head": branch, "title": title, "body": body}, &added)
	if status := Status(err); status == http.StatusNotFound || status == http.StatusUnprocessableEntity {
		if missing := c.checkBase(ctx); Status(missing) == http.StatusNotFound { // the forge's own words hardly say so
			return added, missing
		}
	}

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
	Commit    string `json:"commit_id"`
	Lines     int    `json:"comments_count"`
}

// followedUp reports whether the author has requested changes again soon after, for which Gitea dismisses a review. That also
// moves the review's time, so an old one stays dismissed: its mail may be forgotten, and it would pass for new.
func (r review) followedUp(all []review) bool {
	return r.Updated.Sub(r.Submitted) < 23*time.Hour && slices.ContainsFunc(all, func(later review) bool {
		return later.ID > r.ID && later.User == r.User && later.State == "REQUEST_CHANGES"
	})
}

// A Line is one of a file's. Its Number is 0 if there is none.
type Line struct {
	Number int
	Old    bool // it is counted in the file as that was before the pull request
}

// A Place is what a review's comment is about. That is the whole file if there is no Last line.
type Place struct {
	First, Last Line   // First is set only for a range
	Commit      string // the head of the diff in which the lines are counted; "" if it is not known
	Code        string // the part of that diff which leads up to Last; "" if the forge gives none
}

type lineComment struct {
	Comment
	Review int64  `json:"pull_request_review_id"`
	Hunk   string `json:"diff_hunk"` // as it was when the comment was written

	// GitHub's fields. Line is missing once the comment is outdated.
	Line           int
	Start          int `json:"start_line"`
	Side           string
	StartSide      string `json:"start_side"`
	Commit         string `json:"commit_id"` // on Gitea, the last commit that changed the line, where it may have another number
	OriginalLine   int    `json:"original_line"`
	OriginalStart  int    `json:"original_start_line"`
	OriginalCommit string `json:"original_commit_id"`
	Subject        string `json:"subject_type"`

	// Gitea sets one of these, to the number of a line.
	Position    int
	OldPosition int `json:"original_position"`
}

func (l lineComment) githubPlace() Place {
	if l.Subject == "file" { // its line is 1
		return Place{}
	}

	first := Line{l.OriginalStart, l.StartSide == "LEFT"}
	p := Place{First: first, Last: Line{l.OriginalLine, l.Side == "LEFT"}, Commit: l.OriginalCommit, Code: endOfHunk(l.Hunk, first)}
	if l.Line != 0 {
		p.First.Number = l.Start
		p.Last.Number = l.Line
		p.Commit = l.Commit
	}

	return p
}

// giteaPlace needs the commit that was reviewed.
func (l lineComment) giteaPlace(commit string) Place {
	return Place{Last: Line{max(l.Position, l.OldPosition), l.OldPosition > 0}, Commit: commit, Code: endOfHunk(l.Hunk, Line{})}
}

var hunkHeader = lazy.Regexp(`^@@ -(\d+)\S* \+(\d+)`)

// endOfHunk returns the last lines of a hunk, and all from first on. GitHub's hunk for a new file begins at its first line.
func endOfHunk(hunk string, first Line) string {
	header, body, _ := strings.Cut(strings.TrimSuffix(hunk, "\n"), "\n")
	starts := hunkHeader.FindStringSubmatch(header)
	if starts == nil {
		return ""
	}

	number, _ := strconv.Atoi(starts[2])
	uncounted := "-"
	if first.Old {
		number, _ = strconv.Atoi(starts[1])
		uncounted = "+"
	}

	lines := strings.Split(body, "\n")
	from := max(len(lines)-quotedLines, 0)
	for i, line := range lines {
		if strings.HasPrefix(line, uncounted) || strings.HasPrefix(line, `\`) { // as in "\ No newline at end of file"
			continue
		}
		if first.Number > 0 && number >= first.Number {
			from = min(from, i)
		}
		number++
	}

	return strings.Join(lines[from:], "\n")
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
		if !c.gitea {
			l.Place = l.githubPlace()
		}
		byReview[l.Review] = append(byReview[l.Review], l.Comment)
	}

	for _, r := range all {
		r.At = r.Submitted
		if c.gitea {
			r.At = r.Updated
		}
		settled := r.State == "APPROVED" || r.State == "DISMISSED" || r.Dismissed && !r.followedUp(all)
		reviews = append(reviews, Review{Comment: r.Comment, Settled: settled, Lines: byReview[r.ID]})
	}

	return reviews, nil
}

func (c *Client) lineComments(ctx context.Context, pull int, reviews []review) (all []lineComment, _ error) {
	if !c.gitea {
		return list[lineComment](ctx, c, c.at("/pulls/%d/comments", pull), byTotal)
	}
	reviews = slices.DeleteFunc(slices.Clone(reviews), func(r review) bool { return r.Lines == 0 })
	if len(reviews) > maxReviews {
		return nil, fmt.Errorf("%d reviews: %w", len(reviews), ErrTooLong)
	}

	for _, r := range reviews {
		lines, err := get[[]lineComment](ctx, c, c.at("/pulls/%d/reviews/%d/comments", pull, r.ID))
		if err != nil {
			return nil, err
		}
		for _, l := range lines {
			l.Place = l.giteaPlace(r.Commit)
			all = append(all, l)
		}
	}

	return all, nil
}
