package forge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const maxLog = 64 << 20 // bytes that are read to reach the end of a log

// A Failure is a failed status or check run. The code under test may have written any of its texts.
type Failure struct {
	Name, Description string
	At                time.Time

	job  int64  // of GitHub Actions
	page string // of a status; it is compared, and never fetched
}

type commitStatus struct {
	State, Status        string // GitHub has the first, and Gitea the second
	Context, Description string
	Page                 string    `json:"target_url"`
	At                   time.Time `json:"updated_at"`
}

type checkRun struct {
	ID                       int64
	Name, Status, Conclusion string
	At                       time.Time `json:"completed_at"`
	Output                   struct{ Title, Summary string }
	App                      struct{ Slug string }
}

// Failures lists the failed checks of a commit. It lists none while any check is pending. If the token can read only
// the statuses or only the check runs, it lists those, and may return an error with them.
func (c *Client) Failures(ctx context.Context, commit string) ([]Failure, error) {
	type statusPage struct{ Statuses []commitStatus }
	type runPage struct {
		Runs []checkRun `json:"check_runs"`
	}

	at := c.at("/commits/%s", url.PathEscape(commit))
	statuses, err := listIn(ctx, c, at+"/status", untilEmpty, func(p statusPage) []commitStatus { return p.Statuses })
	var runs []checkRun
	runsErr := err // Gitea has only statuses
	if !c.gitea {
		runs, runsErr = listIn(ctx, c, at+"/check-runs?filter=latest", byTotal, func(p runPage) []checkRun { return p.Runs })
	}

	var warning error
	for _, err := range []error{err, runsErr} {
		switch {
		case Status(err) == http.StatusForbidden:
			warning = misconfigured("its token cannot read checks",
				"let %s read checks and commit statuses, or set repository.check_rounds to 0; comments are still read", c.secretName)
		case err != nil && Status(err) != http.StatusNotFound:
			return nil, err
		}
	}
	if err != nil && runsErr != nil {
		return nil, cmp.Or(warning, err)
	}

	return failuresOf(statuses, runs), warning
}

func failuresOf(statuses []commitStatus, runs []checkRun) (failed []Failure) {
	for _, s := range statuses {
		switch cmp.Or(s.State, s.Status) {
		case "pending":
			return nil
		case "failure", "error":
			failed = append(failed, Failure{Name: s.Context, Description: s.Description, At: s.At, page: s.Page})
		}
	}

	for _, r := range runs {
		if r.Status != "completed" {
			return nil
		}
		f := Failure{Name: r.Name, Description: strings.TrimSpace(r.Output.Title + "\n" + r.Output.Summary), At: r.At}
		if r.App.Slug == "github-actions" {
			f.job = r.ID
		}
		if r.Conclusion == "failure" || r.Conclusion == "timed_out" {
			failed = append(failed, f)
		}
	}

	return failed
}

// LogEnd returns the last bytes of a failure's log, or "" if the forge did not run that check itself.
func (c *Client) LogEnd(ctx context.Context, commit string, f Failure, limit int) (_ string, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if c.gitea && strings.Contains(f.page, "/actions/runs/") {
		f.job, err = c.giteaJob(ctx, commit, f.page)
	}
	if err != nil || f.job == 0 {
		return "", err
	}

	response, err := c.openLog(ctx, f.job)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the log's host has answered %d", response.StatusCode)
	}

	end := tail{limit: limit}
	n, err := io.Copy(&end, io.LimitReader(response.Body, maxLog+1))
	if err != nil || n > maxLog {
		return "", cmp.Or(err, ErrTooLong)
	}

	return strings.ToValidUTF8(string(end.bytes), ""), nil
}

// openLog follows one redirect, without the token.
func (c *Client) openLog(ctx context.Context, job int64) (*http.Response, error) {
	token, err := c.token(ctx)
	if err != nil {
		return nil, err
	}
	r, err := c.newRequest(ctx, token, c.at("/actions/jobs/%d/logs", job), nil)
	if err != nil {
		return nil, err
	}
	response, err := c.send(r, token)
	if err != nil || response.StatusCode != http.StatusFound {
		return response, err
	}
	defer response.Body.Close()

	next, err := http.NewRequestWithContext(ctx, http.MethodGet, response.Header.Get("Location"), nil)
	if err != nil || next.URL.Scheme != "https" && next.URL.Scheme != r.URL.Scheme {
		return nil, errors.New("the log's address is malformed or insecure")
	}

	return c.roundTrip(next)
}

// giteaJob returns the id of the job with that web page, or 0. The numbers in the page's address are no ids.
func (c *Client) giteaJob(ctx context.Context, commit, page string) (int64, error) {
	type item struct {
		ID   int64
		Page string `json:"html_url"`
	}
	type items struct {
		Runs []item `json:"workflow_runs"`
		Jobs []item
	}
	find := func(path, page string) (int64, error) {
		all, err := listIn(ctx, c, path, untilEmpty, func(p items) []item { return append(p.Runs, p.Jobs...) })
		for _, i := range all {
			if strings.HasSuffix(i.Page, page) {
				return i.ID, nil
			}
		}
		return 0, err
	}

	_, numbers, _ := strings.Cut(page, "/actions/runs/")
	number, _, _ := strings.Cut(numbers, "/")
	run, err := find(c.at("/actions/runs?head_sha=%s", url.QueryEscape(commit)), "/actions/runs/"+number)
	if run == 0 {
		return 0, err
	}

	return find(c.at("/actions/runs/%d/jobs", run), page)
}

// A tail keeps the end of what is written to it.
type tail struct {
	bytes []byte
	limit int
}

func (t *tail) Write(p []byte) (int, error) {
	t.bytes = append(t.bytes, p...)
	t.bytes = append(t.bytes[:0], t.bytes[max(0, len(t.bytes)-t.limit):]...)
	return len(p), nil
}
