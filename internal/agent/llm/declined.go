package llm

import (
	"errors"
	"net/http"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ErrDeclined matches the error of an answer that the model or a content filter withheld.
var ErrDeclined = errors.New("the model declines to answer")

// ErrNoFallback matches an ErrDeclined after which the provider says not to ask another model.
var ErrNoFallback = errors.New("the request is not to be repeated on another model")

// ErrNoRepeat matches an ErrNoFallback after which the provider says not to ask the same model again either.
var ErrNoRepeat = errors.New("the request is not to be repeated")

// How providers say that a filter has refused a request.
var (
	// filterKind matches the codes that mean nothing else.
	filterKind = lazy.Regexp(`content_filter\b|(content|cyber|bio|misalignment)_policy`)
	// policyKind also matches codes that, beside 403, may be about the account.
	policyKind = lazy.Regexp(`invalid_prompt|content_filter|_policy`)
	// filterMessage is for Anthropic and LiteLLM, which have no code. Only the beginning counts, for the rest may quote the mail.
	filterMessage = lazy.Regexp(`^(Output blocked by content filtering policy|(litellm\.BadRequestError: )?litellm\.ContentPolicyViolationError)`)
)

// declined reports whether a filter has refused the request for what it says.
func (f failure) declined() bool {
	switch f.Code {
	case http.StatusBadRequest, http.StatusUnprocessableEntity:
		return f.Flagged || policyKind.MatchString(f.Kind) || filterMessage.MatchString(f.Message)
	case 0, http.StatusForbidden:
		return f.Flagged || filterKind.MatchString(f.Kind)
	}
	return false
}

// final reports whether OpenAI has stopped an agent for what it does. It asks that such work is not retried.
func (f failure) final() bool { return strings.Contains(f.Kind, "misalignment_policy") }

// finalCategory is the one category of Anthropic's refusals for which it recommends no fallback.
const finalCategory = "reasoning_extraction"

// declinedError gives err the class ErrDeclined, and also ErrNoFallback if it is final.
func declinedError(err error, final bool) error {
	if final {
		err = classed{err, ErrNoFallback}
	}
	return classed{err, ErrDeclined}
}
