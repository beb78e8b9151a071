package llm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/retryafter"
)

// ErrContextLength matches the error of a request that is too large for the model. A shorter one may succeed.
var ErrContextLength = errors.New("the request does not fit the model's context")

// ErrBadRequest matches the error of a request that the endpoint refuses for what is in it.
var ErrBadRequest = errors.New("the endpoint refuses the request")

// ErrNoCredit matches the *LaterError of an account that cannot pay.
var ErrNoCredit = errors.New("the account has no credit")

// ErrKeyRefused matches the *LaterError of a key, or its account, that the endpoint does not accept.
var ErrKeyRefused = errors.New("the endpoint refuses the key")

// ErrUnexplained matches the error of a request that was refused or dropped for no reason that we know. Some endpoints
// do that to a request that is too long, with any status.
var ErrUnexplained = errors.New("the request has failed for no known reason")

// contextLength matches how providers describe a request that is too large. Few of them send OpenAI's error code.
var contextLength = lazy.Regexp(`(?i)context[ _](length|window|size|limit)|(prompt|input|request|string)( is)?[ _]too[ _](long|large)|` +
	`too many (input )?tokens|reduce the length|maximum (prompt|model) length|input (token count|length|tokens).*exceed|model token limit`)

// classed is an error that also matches class, without having its text.
type classed struct {
	error
	class error
}

func (e classed) Unwrap() []error { return []error{e.error, e.class} }

// refusedError says that the endpoint refuses this request.
type refusedError struct {
	error
	failure  failure
	tooLarge bool
}

func (e *refusedError) Unwrap() error { return e.error }

func (e *refusedError) Is(target error) bool {
	return target == ErrBadRequest || target == ErrContextLength && e.tooLarge || target == ErrNoRepeat && e.failure.final() ||
		target == ErrUnexplained && !e.tooLarge && !e.failure.declined()
}

// failure is an error as an endpoint reports it. Some endpoints do so with HTTP status 200.
type failure struct {
	Code    int    // as HTTP has them; 0 for none
	Kind    string // its code, its type and the codes in its details, where these are words
	Message string
	Detail  string // the field at fault, and the error that a router got from its provider; never shown
	Flagged bool   // a router says that a filter or the model has declined the request

	stated bool // it is not the empty error that some servers always write
}

// ifStated returns f, or nil if it reports no error.
func (f *failure) ifStated() *failure {
	if f == nil || !f.stated {
		return nil
	}
	return f
}

// UnmarshalJSON implements json.Unmarshaler. What it cannot read it leaves out.
func (f *failure) UnmarshalJSON(text []byte) error {
	f.stated = answer.IsError(text)
	if json.Unmarshal(text, &f.Message) == nil {
		return nil
	}
	var read struct {
		Code    any    `json:"code"`
		Type    string `json:"type"`
		Message string `json:"message"`
		Param   string `json:"param"`
		Details any    `json:"details"`
		Router  struct {
			Raw     string `json:"raw"`
			Type    string `json:"error_type"`
			Flagged string `json:"flagged_input"`
		} `json:"metadata"`
	}
	_ = json.Unmarshal(text, &read)
	f.Code, _ = strconv.Atoi(fmt.Sprint(read.Code))
	f.Kind, f.Message = fmt.Sprint(read.Code, " ", read.Type)+codesIn(read.Details), read.Message
	f.Detail = read.Param + " " + read.Router.Raw
	f.Flagged = read.Router.Flagged != "" || read.Router.Type == "refusal" || filterKind.MatchString(read.Router.Type)
	return nil
}

// codesIn returns the codes in an error's details, each after a space. Anthropic has an object there, and Google a list.
func codesIn(details any) (codes string) {
	switch details := details.(type) {
	case object:
		return " " + cmp.Or(stringOf(details["error_code"]), stringOf(details["reason"]))
	case []any:
		for _, one := range details {
			codes += codesIn(one)
		}
	}
	return codes
}

// text returns all that the endpoint said.
func (f failure) text() string { return f.Kind + " " + f.Detail + " " + f.Message }

// statusOfKind has the HTTP status of errors that arrive within a stream, where they have none. The first match counts.
var statusOfKind = []struct {
	kind   *lazy.Pattern
	status int
}{
	{lazy.Regexp(`rate_limit|too_many_requests`), http.StatusTooManyRequests},
	{lazy.Regexp(`authentication_error|invalid_api_key`), http.StatusUnauthorized},
	{lazy.Regexp(`permission_error`), http.StatusForbidden},
	{lazy.Regexp(`not_found_error|model_not_found`), http.StatusNotFound},
	{lazy.Regexp(`request_too_large`), http.StatusRequestEntityTooLarge},
	{lazy.Regexp(`server_error|overloaded`), http.StatusServiceUnavailable},
	{lazy.Regexp(`invalid_request|image|` + policyKind.String()), http.StatusBadRequest},
}

func (f failure) status() int {
	for _, s := range statusOfKind {
		if f.Code == 0 && s.kind.MatchString(f.Kind) {
			return s.status
		}
	}
	return f.Code
}

// kindOfError names f without the endpoint's words, which may quote the request.
func (f failure) kindOfError() string {
	if f.status() == 0 {
		return "an error"
	}

	return "the status " + strconv.Itoa(f.status())
}

// tryAgain matches how OpenAI names the wait within a stream, where there is no header for it.
var tryAgain = lazy.Regexp(`try again in ((?:[\d.]+(?:ms|s|m|h))+)`)

func (f failure) wait() (d time.Duration) {
	if match := tryAgain.FindStringSubmatch(f.Message); match != nil {
		d, _ = time.ParseDuration(match[1])
	}
	return min(d, maxRetryAfter)
}

// How providers say that the account cannot pay. A message counts only by its beginning, for it may quote the mail.
var (
	creditKind    = lazy.Regexp(`insufficient_quota|billing_error|billing_hard_limit|enforced_spend_limit_reached|budget_exceeded`)
	creditMessage = lazy.Regexp(`^(Your credit balance is too low|You have reached your specified (workspace )?API usage limits)`)
)

// outOfCredit reports whether every request fails until somebody pays, which is no fault of this one.
func (f failure) outOfCredit() bool {
	return f.Code == http.StatusPaymentRequired || creditKind.MatchString(f.Kind) || creditMessage.MatchString(f.Message)
}

// How Anthropic, Gemini, xAI and LiteLLM refuse a key with the status 400. Here too, only a message's beginning counts.
var (
	keyKind          = lazy.Regexp(`(?i)authentication_error|auth_error|invalid_api_key|api_key_invalid|expired_key`)
	keyMessage       = lazy.Regexp(`(?i)^(API key (not valid|expired)|Please pass a valid API key|(Incorrect|Invalid) API key|(litellm\.)?Authentication ?Error)`)
	workspaceMessage = lazy.Regexp(`^(anthropic-workspace-id |This API key is not scoped to a workspace)`)
)

// refusesKey reports whether every request fails until somebody corrects the key.
func (f failure) refusesKey() bool {
	return f.Code == http.StatusUnauthorized || f.Code == http.StatusBadRequest &&
		(keyKind.MatchString(f.Kind) || keyMessage.MatchString(f.Message) || workspaceMessage.MatchString(f.Message))
}

// statusOverloaded is Anthropic's own.
const statusOverloaded = 529

// failureIn reads the body of an error response. Gemini wraps it in a list, and vLLM and others omit the key "error".
func failureIn(body []byte) failure {
	var list []json.RawMessage
	if json.Unmarshal(body, &list) == nil && len(list) > 0 {
		body = list[0]
	}
	var flat failure
	var nested struct {
		Error failure `json:"error"`
	}
	_, _ = json.Unmarshal(body, &flat), json.Unmarshal(body, &nested)
	if nested.Error.Kind == "" && (flat.Message != "" || nested.Error.Message == "") {
		return flat
	}
	return nested.Error
}

// maxRetryAfter is longer than any provider's limit lasts, and keeps absurd values from overflowing.
const maxRetryAfter = 32 * 24 * time.Hour

// retryAfter returns how long a response asks the client to wait, or 0.
func retryAfter(h http.Header) time.Duration {
	if wait, _ := retryafter.Number(h.Get("Retry-After-Ms"), time.Millisecond, maxRetryAfter); wait > 0 {
		return wait
	}
	wait, _ := retryafter.Parse(h, time.Now(), maxRetryAfter)

	return wait
}

// refused classifies an answer without a result.
func (e *Endpoint) refused(f failure, after time.Duration) error {
	if strings.HasPrefix(f.Message, "Unexpected endpoint or method") { // LM Studio sends it with HTTP status 200
		f.Code, f.Message = http.StatusNotFound, f.Message+" Its paths begin with /v1."
	}
	err := fmt.Errorf("%s answers %s%s", e.where(), e.describe(f), e.advice(f))
	err = logsafe.Summarize(err, fmt.Sprintf("%s answers with %s%s", e.where(), f.kindOfError(), e.advice(f)))
	if e.api != "" {
		f.Code, after = f.status(), cmp.Or(after, f.wait())
	}
	if f.declined() {
		return declinedError(&refusedError{error: err, failure: f}, f.final())
	}
	tooLarge := f.Code == http.StatusRequestEntityTooLarge || contextLength.MatchString(f.text()) && !toolIndex.MatchString(f.text())
	limited := f.Code == http.StatusTooManyRequests || strings.Contains(f.Kind, "rate_limit") || f.outOfCredit()
	if limited { // OpenAI's words for a request that alone exceeds the tokens per minute: no wait helps
		tooLarge = strings.HasPrefix(f.Message, "Request too large")
	}
	badRequest := slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, f.Code)
	switch {
	case tooLarge:
		return &refusedError{err, f, true}
	case f.outOfCredit():
		err = classed{err, ErrNoCredit}
	case f.refusesKey():
		err = classed{err, ErrKeyRefused}
	case badRequest:
		return &refusedError{err, f, false}
	case !limited && after == 0 && f.Code != statusOverloaded && !strings.Contains(f.Kind, "overloaded"):
		err = classed{err, ErrUnexplained}
	}
	refused := f.Code >= 300 && f.Code < 500 && f.Code != http.StatusRequestTimeout && !limited
	return &LaterError{After: after, Refused: refused, Limited: limited || after > 0 && !refused, Err: err, rejected: true, failure: f}
}

// secretHeader matches the names of headers whose values no error may repeat.
var secretHeader = lazy.Regexp(`(?i)auth|key|token|secret`)

// describe repeats only the endpoint's own message, for the rest may repeat the texts.
func (e *Endpoint) describe(f failure) string {
	what := "without a result"
	if f.Code != 0 {
		what = strconv.Quote(strings.TrimSpace(strconv.Itoa(f.Code) + " " + http.StatusText(f.Code)))
	}
	secrets := []string{e.key()}
	for name, values := range e.Header {
		if secretHeader.MatchString(name) {
			secrets = append(secrets, values...)
		}
	}
	for _, secret := range secrets {
		if secret = strings.TrimPrefix(secret, "Bearer "); secret != "" {
			f.Message = strings.ReplaceAll(f.Message, secret, "(the key)")
		}
	}
	if f.Message != "" {
		what += fmt.Sprintf(": %.200s", f.Message)
	}
	return what
}

// advice says what to change, where the endpoint's message does not.
func (e *Endpoint) advice(f failure) string {
	switch notFound := f.Code == http.StatusNotFound; {
	case f.Code >= 300 && f.Code < 400:
		return "; write the address that it redirects to"
	case workspaceMessage.MatchString(f.Message):
		return "; give the provider `headers: {anthropic-workspace-id: ID}`, or use a key of one workspace"
	case notFound && e.api != "":
		return "; check the model's name, the url, and that the server speaks " + string(e.api)
	case notFound && !strings.HasSuffix(e.where(), "/chat/completions") && !strings.HasSuffix(e.where(), "/embeddings"):
		return "; write the whole URL, ending in /chat/completions, or in /embeddings for embeddings"
	case e.api != Responses && strings.Contains(f.Message, "/v1/responses"):
		return "; use a provider with api: openai-responses, such as openai"
	}
	return ""
}

// unbilled reports whether a request that failed with err certainly used no tokens.
func unbilled(err error) bool {
	var later *LaterError
	return errors.As(err, new(*refusedError)) || errors.As(err, &later) && later.rejected || unreached(err)
}

// unreached reports whether err says that there was no connection.
func unreached(err error) bool {
	op, is := errors.AsType[*net.OpError](err)
	return is && op.Op == "dial"
}
