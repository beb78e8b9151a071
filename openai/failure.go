package openai

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrContextLength matches the error of a request that is too large for the model. A shorter one may succeed.
var ErrContextLength = errors.New("the request does not fit the model's context")

// ErrBadRequest matches the error of a request that the endpoint refuses for what is in it.
var ErrBadRequest = errors.New("the endpoint refuses the request")

// ErrNoCredit matches the *LaterError of an account that cannot pay.
var ErrNoCredit = errors.New("the account has no credit")

// contextLength matches how providers describe that. Few of them send OpenAI's error code.
var contextLength = regexp.MustCompile(`(?i)context[ _](length|window|size|limit)|(prompt|input|request|string)( is)?[ _]too[ _](long|large)|` +
	`too many (input )?tokens|reduce the length|maximum (prompt|model) length|input (token count|length|tokens).*exceed|model token limit`)

// refusedError says that the endpoint refuses this request.
type refusedError struct {
	error
	tooLarge bool
}

func (e *refusedError) Is(target error) bool { return e.tooLarge && target == ErrContextLength }

// failure is an error as an endpoint reports it. Some endpoints do so with HTTP status 200.
type failure struct {
	Code    int    // as HTTP has them; 0 for none
	Kind    string // its code and type, where these are words
	Message string
}

// UnmarshalJSON implements json.Unmarshaler. What it cannot read it leaves out.
func (f *failure) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, &f.Message) == nil {
		return nil
	}
	var read struct {
		Code    any    `json:"code"`
		Type    string `json:"type"`
		Message string `json:"message"`
	}
	_ = json.Unmarshal(text, &read)
	f.Code, _ = strconv.Atoi(fmt.Sprint(read.Code))
	f.Kind, f.Message = fmt.Sprint(read.Code, " ", read.Type), read.Message
	return nil
}

// How providers say that the account cannot pay. A message counts only by its beginning, for it may quote the mail.
var (
	creditKind    = regexp.MustCompile(`insufficient_quota|billing_error|billing_hard_limit`)
	creditMessage = regexp.MustCompile(`^(Your credit balance is too low|You have reached your specified (workspace )?API usage limits)`)
)

// outOfCredit reports whether every request fails until somebody pays, which is no fault of this one.
func (f failure) outOfCredit() bool {
	return f.Code == http.StatusPaymentRequired || creditKind.MatchString(f.Kind) || creditMessage.MatchString(f.Message)
}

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
	if nested.Error.Kind == "" && flat.Message != "" {
		return flat
	}
	return nested.Error
}

// maxRetryAfter is longer than any provider's limit lasts, and keeps absurd values from overflowing.
const maxRetryAfter = 32 * 24 * time.Hour

// retryAfter returns how long a response asks the client to wait, or 0.
func retryAfter(h http.Header) time.Duration {
	number := func(key string, unit time.Duration) time.Duration {
		if n, _ := strconv.ParseFloat(h.Get(key), 64); n > 0 {
			return time.Duration(min(n*float64(unit), float64(maxRetryAfter)))
		}
		return 0
	}
	if d := cmp.Or(number("Retry-After-Ms", time.Millisecond), number("Retry-After", time.Second)); d > 0 {
		return d
	}
	until, err := http.ParseTime(h.Get("Retry-After"))
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(h.Get("Date")) // the date is by the server's clock
	if err != nil {
		now = time.Now()
	}
	return min(max(0, until.Sub(now)), maxRetryAfter)
}

// refused explains an answer without a result. Only the endpoint's own message is repeated, for the rest may repeat
// the texts.
func (e *Endpoint) refused(f failure, after time.Duration) error {
	if strings.HasPrefix(f.Message, "Unexpected endpoint or method") { // LM Studio sends it with HTTP status 200
		f.Code, f.Message = http.StatusNotFound, f.Message+" Its paths begin with /v1."
	}
	what := "without a result"
	if f.Code != 0 {
		what = strconv.Quote(strings.TrimSpace(strconv.Itoa(f.Code) + " " + http.StatusText(f.Code)))
	}
	if e.Key != nil {
		f.Message = strings.ReplaceAll(f.Message, e.Key(), "(the key)")
	}
	if message := []rune(f.Message); len(message) > 0 {
		what += ": " + string(message[:min(200, len(message))])
	}
	if f.Code == http.StatusNotFound && !strings.HasSuffix(e.where(), "/chat/completions") && !strings.HasSuffix(e.where(), "/embeddings") {
		what += "; write the whole URL, ending in /chat/completions, or in /embeddings for embeddings"
	}
	err := fmt.Errorf("%s answers %s", e.where(), what)
	tooLarge := f.Code == http.StatusRequestEntityTooLarge || contextLength.MatchString(f.Kind+" "+f.Message)
	limited := f.Code == http.StatusTooManyRequests || strings.Contains(f.Kind, "rate_limit") || f.outOfCredit()
	if limited { // OpenAI's words for a request that alone exceeds the tokens per minute: no wait helps
		tooLarge = strings.HasPrefix(f.Message, "Request too large")
	}
	if tooLarge || !f.outOfCredit() && slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, f.Code) {
		return &refusedError{err, tooLarge}
	}
	refused := f.Code >= 400 && f.Code < 500 && f.Code != http.StatusRequestTimeout && !limited
	return &LaterError{After: after, Refused: refused, Limited: limited || after > 0 && !refused, Err: err, rejected: true}
}

// unbilled reports whether a request that failed with err certainly used no tokens.
func unbilled(err error) bool {
	var later *LaterError
	var op *net.OpError
	return errors.As(err, new(*refusedError)) || errors.As(err, &later) && later.rejected || errors.As(err, &op) && op.Op == "dial"
}
