package forgetest

import (
	"crypto/rsa"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// What a client needs to use a GitHub.
const (
	GitHubRepository = "https://github.example/team/shop"
	Token            = "token-of-the-bot"
	AppID            = "7"
)

const (
	apiPath = "/api/v3"
	logHost = "logs.example"
)

// GitHub is a mock that starts no goroutine. As an http.RoundTripper it needs no network. If $GITHUB_OPENAPI names GitHub's
// OpenAPI document, every request and answer of the API must fit that. Use its fields within Do while a client runs.
type GitHub struct {
	PageSize int // the most items in a page
	Labels   []string
	Rights   map[string]string  // by login
	Issues   []*Issue           // issues and pull requests, by number from 1
	Checks   map[string][]Check // by commit

	AppKey  *rsa.PublicKey
	Granted map[string]string // to the app
	Minted  []Minted

	Fail         map[string]int // the status for each request whose "PATH" or "PATH METHOD" ends with the key
	LimitedUntil time.Time
	Secondary    bool // the kind of that rate limit

	Counted, Unchanged int           // requests that use the hourly limit, and those that were answered with 304
	PerMinute          map[int64]int // all requests
	Edits              int           // of comments

	tb     testing.TB
	mu     sync.Mutex
	mux    *http.ServeMux
	lastID int
}

// An Issue is also a pull request if it has a Branch.
type Issue struct {
	Number            int
	By, Title, Body   string
	Labels            []string
	Closed, Deleted   bool
	Created, Updated  time.Time
	Events, Comments  []Entry
	Reviews, Lines    []Entry
	Branch, Base, SHA string
	Fork              bool
}

// An Entry is a labelling, a renaming, a comment or a review.
type Entry struct {
	ID, Review      int
	By, Text, State string
	At              time.Time
	Fields          map[string]any // of a line comment, in place of the usual ones; nil removes one
}

// A Check is a run of GitHub Actions if it has a Log, and otherwise a status.
type Check struct {
	Name, State, Log string // State is pending, success or failure, and for a run also waiting or cancelled
	At               time.Time
	Took             time.Duration
	Annotations      []string
	App              string // of a run, if that is not GitHub Actions
}

// Minted is a token of the app.
type Minted struct {
	Repositories []string
	Permissions  map[string]string
	At           time.Time
}

// NewGitHub returns one with pages of two items.
func NewGitHub(tb testing.TB) *GitHub {
	g := &GitHub{
		tb: tb, mux: http.NewServeMux(), PageSize: 2, Labels: []string{"bug", "question", Label},
		Rights:  map[string]string{"team": "admin", "ada": "write", "bot": "write"},
		Granted: map[string]string{"contents": "write", "issues": "write", "pull_requests": "write", "workflows": "write", "checks": "write"},
		Checks:  map[string][]Check{}, Fail: map[string]int{}, PerMinute: map[int64]int{},
	}
	g.routeAccess()
	g.routeIssues()
	g.routePulls()
	g.routeChecks()

	return g
}

// Do calls f while no request is served.
func (g *GitHub) Do(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

// Add opens an issue or a pull request.
func (g *GitHub) Add(i Issue) *Issue {
	g.Do(func() { g.add(&i) })
	return &i
}

func (g *GitHub) add(i *Issue) {
	g.Issues = append(g.Issues, i)
	i.Number = len(g.Issues)
	i.Created = time.Now()
	i.Updated = i.Created
}

// Change is Do for a change that shows in an issue's time stamp.
func (g *GitHub) Change(i *Issue, change func()) {
	g.Do(func() {
		change()
		i.Updated = time.Now()
	})
}

func (g *GitHub) entry(by, text string) Entry {
	g.lastID++
	return Entry{ID: g.lastID, By: by, Text: text, At: time.Now()}
}

// SetLabel gives an issue Label.
func (g *GitHub) SetLabel(i *Issue, by string) {
	g.Change(i, func() {
		i.Labels = []string{Label}
		i.Events = append(i.Events, g.entry(by, Label))
	})
}

// Rename changes an issue's title.
func (g *GitHub) Rename(i *Issue, by, title string) {
	g.Change(i, func() {
		e := g.entry(by, title)
		e.State = "renamed"
		i.Title = title
		i.Events = append(i.Events, e)
	})
}

// Comment adds a comment.
func (g *GitHub) Comment(i *Issue, by, text string) {
	g.Change(i, func() { i.Comments = append(i.Comments, g.entry(by, text)) })
}

// Review adds a review, with comments on line 3 of main.go.
func (g *GitHub) Review(i *Issue, by, state, text string, lines ...string) {
	g.Change(i, func() {
		review := g.entry(by, text)
		review.State = state
		i.Reviews = append(i.Reviews, review)
		for _, text := range lines {
			line := g.entry(by, text)
			line.Review = review.ID
			i.Lines = append(i.Lines, line)
		}
	})
}

// RoundTrip implements http.RoundTripper.
func (g *GitHub) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	if r.URL.Host != "github.example" && (r.URL.Host != logHost || r.Header.Get("Authorization") != "") {
		g.tb.Errorf("a request or a token went to %s", r.URL)
	}
	w := httptest.NewRecorder()
	g.ServeHTTP(w, r.Clone(r.Context()))

	return w.Result(), nil
}

// ServeHTTP implements http.Handler.
func (g *GitHub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if _, pattern := g.mux.Handler(r); pattern == "" {
		g.tb.Errorf("the mock has no route for %s %s", r.Method, r.URL)
	}
	g.Do(func() { g.mux.ServeHTTP(w, r) })
}

// A call is a request that has been let in.
type call struct {
	*http.Request
	login   string
	issue   *Issue      // that the path names
	comment *Entry      // likewise
	header  http.Header // of the answer
}

// route adds an operation under its path in the OpenAPI document. status is that of a success.
func (g *GitHub) route(method, path string, status int, answer func(call) any) {
	g.mux.HandleFunc(method+" "+apiPath+path, func(w http.ResponseWriter, r *http.Request) {
		validateAnswer := validate(g.tb, path, r) //nolint:contextcheck // it uses that of r
		c := call{Request: r, header: w.Header()}
		status := status
		var body []byte
		if refused, message := g.admit(&c); refused != 0 {
			status = refused
			body, _ = json.Marshal(object{"message": message, "documentation_url": anyURL})
		} else {
			body, _ = json.Marshal(answer(c))
		}
		c.header.Set("Content-Type", "application/json")
		validateAnswer(status, c.header, body)

		g.PerMinute[time.Now().Unix()/60]++
		etag := fmt.Sprintf(`"%x"`, sha256.Sum256(append([]byte(r.Header.Get("Authorization")), body...))) // another token, another ETag
		c.header.Set("ETag", etag)
		if status == http.StatusOK && r.Header.Get("If-None-Match") == etag {
			g.Unchanged++
			if g.PageSize >= 100 { // GitHub promises no links in a 304
				c.header.Del("Link")
			}
			w.WriteHeader(http.StatusNotModified)
			return
		}

		g.Counted++
		w.WriteHeader(status)
		_, _ = w.Write(body)
	})
}

func (g *GitHub) admit(c *call) (refused int, message string) {
	token := strings.TrimPrefix(c.Header.Get("Authorization"), "Bearer ")
	c.login = g.loginOf(token)
	known := c.login != ""
	if strings.HasPrefix(c.URL.Path, apiPath+"/app") || strings.HasSuffix(c.URL.Path, "/installation") {
		_, err := jwt.Parse(token, func(*jwt.Token) (any, error) { return g.AppKey, nil }, jwt.WithIssuer(AppID), jwt.WithExpirationRequired())
		known = err == nil
	}

	switch wait := time.Until(g.LimitedUntil); {
	case !known:
		return http.StatusUnauthorized, "Bad credentials: " + token
	case wait > 0 && g.Secondary:
		c.header.Set("Retry-After", strconv.Itoa(int(wait.Seconds())))
		return http.StatusForbidden, "You have exceeded a secondary rate limit"
	case wait > 0:
		c.header.Set("X-Ratelimit-Remaining", "0")
		c.header.Set("X-Ratelimit-Reset", strconv.FormatInt(g.LimitedUntil.Unix(), 10))
		return http.StatusForbidden, "API rate limit exceeded"
	case c.PathValue("repo") != "" && (c.PathValue("repo") != "shop" || g.Rights["bot"] == ""):
		return http.StatusNotFound, "Not Found"
	}

	for suffix, status := range g.Fail {
		if strings.HasSuffix(c.URL.Path, suffix) || strings.HasSuffix(c.URL.Path+" "+c.Method, suffix) {
			return status, http.StatusText(status)
		}
	}
	if n, err := strconv.Atoi(c.PathValue("issue_number") + c.PathValue("pull_number")); err == nil {
		if n > len(g.Issues) || g.Issues[n-1].Deleted {
			return http.StatusNotFound, "Not Found"
		}
		c.issue = g.Issues[n-1]
	}
	if id, err := strconv.Atoi(c.PathValue("comment_id")); err == nil && !g.findComment(c, id) {
		return http.StatusNotFound, "Not Found"
	}

	return 0, ""
}

func (g *GitHub) findComment(c *call, id int) bool {
	for _, i := range g.Issues {
		if n := slices.IndexFunc(i.Comments, func(e Entry) bool { return e.ID == id }); n >= 0 && !i.Deleted {
			c.issue = i
			c.comment = &i.Comments[n]

			return true
		}
	}

	return false
}

func (g *GitHub) loginOf(token string) string {
	for i, m := range g.Minted {
		if token == fmt.Sprint("minted-", i) && time.Since(m.At) < time.Hour {
			return "app[bot]"
		}
	}
	if token == Token {
		return "bot"
	}
	return ""
}

// page returns the part of a list that a call asks for.
func page[T any](g *GitHub, c call, all []T, show func(T) object) []object {
	size := g.PageSize
	if asked, err := strconv.Atoi(c.FormValue("per_page")); err == nil {
		size = min(size, asked)
	}
	n, _ := strconv.Atoi(c.FormValue("page"))
	all = all[min(max(n-1, 0)*size, len(all)):]

	c.header.Set("Link", `<https://elsewhere.example/>; rel="first"`)
	if len(all) > size {
		c.header.Set("Link", `<https://elsewhere.example/>; rel="next"`)
	}
	shown := []object{}
	for _, item := range all[:min(size, len(all))] {
		shown = append(shown, show(item))
	}

	return shown
}
