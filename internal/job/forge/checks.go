package forge

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxLog       = 64 << 20 // bytes that are read to reach the end of a log
	maxCancelled = 10       // jobs of one commit that are asked why

	// How long after the newest failure a pending check is waited for. One that is queued or running ends by itself. Any other
	// may stay pending until a person approves or the failure is mended.
	longWait  = time.Hour
	shortWait = 10 * time.Minute

	waiting = "waiting" // the status of a check run that needs a person's approval
)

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
	Started                  time.Time `json:"started_at"`
	Output                   struct{ Title, Summary string }
	App                      struct{ Slug string }
}

func (r checkRun) isJob() bool { return r.App.Slug == "github-actions" }

// Failures lists the failed checks of a commit, and names the pending ones. It lists no failure while one of those is waited for.
// If it can read only some of the checks, it lists those, and may return an error with them.
func (c *Client) Failures(ctx context.Context, commit string) (failed []Failure, pending []string, _ error) {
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

	warning := c.markTimeouts(ctx, runs)
	for _, err := range []error{err, runsErr} {
		switch {
		case Status(err) == http.StatusForbidden:
			warning = misconfigured("its token cannot read checks",
				"let %s read checks and commit statuses, or set repository.check_rounds to 0; comments are still read", c.secretName)
		case err != nil && Status(err) != http.StatusNotFound:
			return nil, nil, err
		}
	}
	if err != nil && runsErr != nil {
		return nil, nil, cmp.Or(warning, err)
	}

	failed, pending, wait := failuresOf(statuses, runs, c.gitea)
	if wait > 0 && slices.ContainsFunc(failed, func(f Failure) bool { return time.Since(f.At) < wait }) {
		return nil, pending, warning
	}

	return failed, pending, warning
}

// markTimeouts corrects the conclusion of the jobs that GitHub has cancelled for their time limit, which only an annotation tells.
// One failure can cancel a whole matrix, so it asks about those that ran longest. After an error, the rest of those count as waiting.
func (c *Client) markTimeouts(ctx context.Context, runs []checkRun) error {
	var cancelled []*checkRun
	for i, r := range runs {
		if r.isJob() && r.Conclusion == "cancelled" {
			cancelled = append(cancelled, &runs[i])
		}
	}
	slices.SortStableFunc(cancelled, func(a, b *checkRun) int { return cmp.Compare(b.At.Sub(b.Started), a.At.Sub(a.Started)) })

	cancelled = cancelled[:min(len(cancelled), maxCancelled)]
	for i, r := range cancelled {
		annotations, err := get[[]struct{ Message string }](ctx, c, c.at("/check-runs/%d/annotations?per_page=%d", r.ID, pageSize))
		if err != nil {
			for _, unknown := range cancelled[i:] {
				unknown.Status = waiting
			}
			return err
		}
		for _, a := range annotations {
			if strings.Contains(a.Message, "has exceeded the maximum execution time of") { // not "... while awaiting a runner"
				r.Conclusion = "timed_out"
				r.Output.Title = a.Message
			}
		}
	}

	return nil
}

// failuresOf sorts out the failed and the pending checks. wait is how long the pending ones may delay the news of a failure.
func failuresOf(statuses []commitStatus, runs []checkRun, gitea bool) (failed []Failure, pending []string, wait time.Duration) {
	await := func(name string, endsByItself bool) {
		pending = append(pending, name)
		wait = max(wait, shortWait)
		if endsByItself {
			wait = longWait
		}
	}

	for _, s := range statuses {
		switch cmp.Or(s.State, s.Status) {
		case "pending":
			await(s.Context, gitea && strings.Contains(s.Page, "/actions/runs/"))
		case "failure", "error":
			failed = append(failed, Failure{Name: s.Context, Description: s.Description, At: s.At, page: s.Page})
		}
	}

	for _, r := range runs {
		if r.Status != "completed" {
			await(r.Name, r.Status != waiting)
		}
		f := Failure{Name: r.Name, Description: strings.TrimSpace(r.Output.Title + "\n" + r.Output.Summary), At: r.At}
		if r.isJob() {
			f.job = r.ID
		}
		if r.Conclusion == "failure" || r.Conclusion == "timed_out" {
			failed = append(failed, f)
		}
	}

	return failed, pending, wait
}

// LogEnd returns the end of a failure's log up to its last error, or "" if the forge did not run that check itself.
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

	log := &io.LimitedReader{R: response.Body, N: maxLog + 1}
	end, err := upToLastError(log, limit)
	if err != nil || log.N == 0 {
		return "", cmp.Or(err, ErrTooLong)
	}

	return end, nil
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

	path := c.at("/actions/runs/%d/jobs", run)
	job, err := find(path, page)
	if !errors.As(err, new(*json.UnmarshalTypeError)) {
		return job, err
	}

	// Forgejo answers with a bare list, whose jobs name no page. The page's last number is an index into it.
	jobs, err := get[[]item](ctx, c, path)
	index, malformed := strconv.ParseUint(strings.TrimPrefix(numbers, number+"/jobs/"), 10, 16)
	if err != nil || malformed != nil || int(index) >= len(jobs) {
		return 0, err
	}

	return jobs[index].ID, nil
}

var (
	logStamp = lazy.Regexp(`^\x{FEFF}?\d{4}-\d\d-\d\dT[\d:.]+Z ?`)
	// logError matches how GitHub's runner reports an error, and how Gitea's and Forgejo's end a step that has failed.
	logError = lazy.Regexp(`^(##\[error\]| *❌ +Failure - )`)
)

// upToLastError returns at most limit bytes of a log, without time stamps. They end with its last error, because the steps'
// cleanup follows that, or else with the log. Memory does not grow with the log or its lines.
func upToLastError(log io.Reader, limit int) (string, error) {
	var found, rest []byte // the ends of what is up to the last error, and of what follows
	var inError, stamped, midLine bool
	for lines := bufio.NewReader(log); ; {
		piece, err := lines.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) && !errors.Is(err, io.EOF) {
			return "", err
		}

		if !midLine {
			stamp := logStamp.Find(piece)
			piece = piece[len(stamp):]
			continues := stamped && stamp == nil // only the first line of a message has a stamp
			inError = logError.Match(piece) || (inError && continues)
			stamped = stamped || stamp != nil
		}
		midLine = err != nil

		rest = appendToEnd(rest, piece, limit)
		if inError || (errors.Is(err, io.EOF) && len(found) == 0) {
			found = appendToEnd(found, rest, limit)
			rest = rest[:0]
		}
		if errors.Is(err, io.EOF) {
			return strings.ToValidUTF8(string(found[max(0, len(found)-limit):]), ""), nil
		}
	}
}

// appendToEnd keeps at least the last limit bytes, and at most twice as many, so that it seldom moves them.
func appendToEnd(end, more []byte, limit int) []byte {
	if end = append(end, more...); len(end) > 2*limit {
		return append(end[:0], end[len(end)-limit:]...)
	}
	return end
}
