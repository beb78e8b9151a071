package forge

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const maxMessage = 200 // bytes of the forge's own words in an error

var (
	// ErrGone says that an issue was deleted or moved, although the token can read the repository's issues.
	ErrGone = errors.New("the issue was deleted or moved")
	// ErrBlocked says that somebody's block keeps the bot from posting.
	ErrBlocked = errors.New("the author of the issue or the owner of the repository has blocked the bot; ask her to unblock it")
	// ErrTooLong says that a list or an answer is over its limit.
	ErrTooLong = errors.New("there is too much to read")
)

// A RefusedError says that a request had no effect, and that somebody has to mend something.
type RefusedError struct {
	Status  int    // the HTTP status; 0 if no single answer says so
	Problem string // a few words of our own, which an alarm may store
	Detail  string // with what to do
}

func (e *RefusedError) Error() string { return e.Problem + ": " + e.Detail }

// A LimitError says that a request had no effect, and that none is made before Until.
type LimitError struct{ Until time.Time }

func (e *LimitError) Error() string {
	return "the forge's rate limit is reached; requests continue at " + e.Until.UTC().Format(time.RFC3339)
}

// Status returns the HTTP status with which a request was refused, or 0.
func Status(err error) int {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Status
	}
	return 0
}

func misconfigured(problem, format string, args ...any) error {
	return &RefusedError{Problem: problem, Detail: fmt.Sprintf(format, args...)}
}

// messageOf returns the forge's explanation in the body of a failure.
func messageOf(body []byte, token string) string {
	var failure struct {
		Message string
		Errors  []struct{ Message, Field, Code string }
	}
	_ = json.Unmarshal(body, &failure) // a proxy may answer with anything
	for _, e := range failure.Errors {
		failure.Message += " " + cmp.Or(e.Message, e.Field+" "+e.Code)
	}

	message := strings.Join(strings.Fields(failure.Message), " ")
	if token != "" { // some versions of Gitea quote a wrong one
		message = strings.ReplaceAll(message, token, "[token]")
	}

	return shorten.FitBytes(message, maxMessage)
}

// failure explains a status other than success.
func (c *Client) failure(r *http.Request, status int, message string) error {
	what := strings.TrimSpace(fmt.Sprintf("%s %s: %d %s", r.Method, r.URL.Path, status, message))
	refused := func(problem, advice string) error {
		return &RefusedError{Status: status, Problem: problem, Detail: advice + " (" + what + ")"}
	}

	switch {
	case status >= http.StatusInternalServerError || status == http.StatusRequestTimeout:
		return errors.New("the forge has failed: " + what)
	case status < http.StatusBadRequest:
		return refused("it has moved", "put its new address into repository.url")
	case status == http.StatusUnauthorized && c.appID != "":
		return refused("its app is refused", "check repository.app.id, the key in the secret "+c.secretName+" and this node's clock")
	case status == http.StatusUnauthorized:
		return refused("its token is refused", "store a valid token as the secret "+c.secretName)
	case status == http.StatusForbidden && strings.Contains(message, "user is blocked"):
		return ErrBlocked
	case status == http.StatusForbidden:
		return refused("its token lacks a permission", "let "+c.secretName+" write code, issues and pull requests, and read checks and its own user")
	case status == http.StatusNotFound:
		return refused("it is not found", "check repository.url and repository.api, and give the bot or app access to "+c.name)
	}

	return refused("a request is refused", "check the repository's settings")
}
