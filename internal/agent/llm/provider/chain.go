package provider

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

// Model is a model that is ready for one request.
type Model struct {
	Chat     *llm.Chat
	Provider string        // "" for the node's chat
	Price    *budget.Price // nil: the role's
}

// An AskFunc makes one request to a model.
type AskFunc func(context.Context, Model) (llm.ChatMessage, error)

// Chain is a model and its fallbacks. It is safe for concurrent use.
type Chain struct {
	links []link
	log   *slog.Logger
}

// link is one model of a chain.
type link struct {
	provider, model string
	price           *budget.Price
	open            func(context.Context) (chat *llm.Chat, secrets []string, err error)
	breaker         *breaker // nil: the model is always asked
	large           *largeLimit
	health          health.Reporter
	limits          []limit // none: requests are not counted
}

// A limit is slots, and how many of them there are; 0 for any number.
type limit struct {
	slots *slots
	n     int
	whose string // for ErrBusy
}

func (l link) String() string { return strings.TrimPrefix(l.provider+"/"+l.model, "/") }

// Of returns a chain of those endpoints that are not nil, or nil if none is. It remembers no outage.
func Of(chats ...*llm.Chat) *Chain {
	var links []link
	for _, chat := range chats {
		if chat != nil {
			links = append(links, link{model: chat.Model, open: func(context.Context) (*llm.Chat, []string, error) { return chat, nil, nil }})
		}
	}
	if links == nil {
		return nil
	}
	return &Chain{links: links}
}

// String returns the name of the first model.
func (c *Chain) String() string { return c.links[0].model }

// Check returns what this node lacks to ask the models. It makes no request. A fallback counts too, or its missing key
// would be found during an outage.
func (c *Chain) Check(ctx context.Context) error {
	for i, l := range c.links {
		if _, _, err := l.open(ctx); err != nil && i > 0 {
			return fmt.Errorf("fallback %d: %w", i, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// Route leads the requests of one conversation through a chain. It is for one goroutine.
type Route struct {
	// Size is that of the conversation in the next request, in bytes; 0 if it is not known. See Large.
	Size int

	links    []link // without the models that have declined the conversation, or cannot hold it
	log      *slog.Logger
	last     int  // the link that answered last
	declined bool // a model has
}

// Route returns a route that begins with the first model.
func (c *Chain) Route() *Route { return &Route{links: c.links, log: c.log} }

// Ask calls ask with one model after the other, until it returns anything but an *llm.LaterError. It begins with the
// model that answered last, which has the conversation in its cache and can read its own reasoning. Ask itself returns an
// *llm.LaterError only if every model is unavailable.
//
// The first model that declines the conversation leaves the route, and another is asked once, unless the provider says not
// to. The refusal stands if none takes the request.
func (r *Route) Ask(ctx context.Context, ask AskFunc) (llm.ChatMessage, error) {
	answer, err := r.askAvailable(ctx, ask)
	if !errors.Is(err, llm.ErrDeclined) || errors.Is(err, llm.ErrNoFallback) || r.declined || !r.Drop() {
		return answer, err
	}
	r.declined = true
	answer, second := r.askAvailable(ctx, ask)
	rejected := errors.Is(second, llm.ErrBadRequest) && !errors.Is(second, llm.ErrContextLength)
	if rejected || errors.Is(second, llm.ErrNoMessage) || errors.As(second, new(*llm.LaterError)) {
		return answer, fmt.Errorf("%w; and its fallback: %s", err, second.Error()) // as text, so that nobody waits for it
	}
	return answer, second
}

// Drop takes the model that was asked last out of the route, unless it is the only one, and reports whether it did.
func (r *Route) Drop() bool {
	if len(r.links) == 1 {
		return false
	}
	r.links, r.last = slices.Concat(r.links[:r.last], r.links[r.last+1:]), 0
	return true
}

func (r *Route) askAvailable(ctx context.Context, ask AskFunc) (llm.ChatMessage, error) {
	links := r.links
	order := []int{r.last}
	for i := range links {
		if i != r.last {
			order = append(order, i)
		}
	}
	failures, left := make([]*llm.LaterError, len(links)), len(links)
	// A model that keeps failing is passed over at first, and asked after all if no other answers.
	for _, lastResort := range []bool{false, true} {
		for _, i := range order {
			if failures[i] != nil || !lastResort && len(links) > 1 && !links[i].breaker.admits(time.Now()) {
				continue
			}
			asking := ask
			if left--; left > 0 {
				asking = impatiently(ask)
			}
			answer, err := r.try(ctx, links[i], asking)
			if ctx.Err() != nil || !errors.As(err, &failures[i]) {
				r.last = i
				return answer, err
			}
			if len(links) == 1 {
				return answer, err
			}
		}
	}
	return llm.ChatMessage{}, unavailable(links, failures)
}

// maxStall is how long the client waits for a silent endpoint anyway.
const maxStall = 5 * time.Minute

// impatiently returns ask for a model that has a fallback. It may be silent for a third of the time that is left, so that a
// provider that hangs does not use up the turn.
func impatiently(ask AskFunc) AskFunc {
	return func(ctx context.Context, m Model) (llm.ChatMessage, error) {
		if deadline, ok := ctx.Deadline(); ok && m.Chat.Stall == 0 {
			m.Chat = new(*m.Chat)
			m.Chat.Stall = min(maxStall, max(time.Until(deadline)/3, time.Millisecond))
		}
		return ask(ctx, m)
	}
}

// try asks one model, unless it has said how long to wait.
func (r *Route) try(ctx context.Context, l link, ask AskFunc) (llm.ChatMessage, error) {
	if err := l.quiet(r.Size, time.Now()); err != nil {
		return llm.ChatMessage{}, err
	}
	release, err := l.acquire(ctx)
	if err != nil {
		return llm.ChatMessage{}, err
	}
	defer release()
	began := time.Now()
	if err := l.quiet(r.Size, began); err != nil { // the slot may have taken long
		return llm.ChatMessage{}, err
	}
	var answer llm.ChatMessage
	chat, secrets, err := l.open(ctx)
	if err == nil {
		answer, err = ask(ctx, Model{Chat: chat, Provider: l.provider, Price: l.price})
		err = withoutSecrets(err, secrets)
	} else { // the vault may answer again
		err = &llm.LaterError{Err: err}
	}
	later, isLater := errors.AsType[*llm.LaterError](err)
	switch {
	case err == nil:
		l.report(nil)
		if l.breaker.succeeded(began) && r.log != nil {
			r.log.Info("model_available", "provider", l.provider, "model", l.model)
		}
	case errors.Is(err, llm.ErrBadRequest) && !errors.Is(err, llm.ErrContextLength) && !errors.Is(err, llm.ErrDeclined):
		// A route knows no customer, but different conversations nearly always differ in size.
		l.health.Report(health.Use{Kind: health.Provider, Name: l.String(), Status: "it rejects them as invalid", Case: strconv.Itoa(r.Size)})
	case isLater && later.Limited && r.Size > Large && !errors.Is(err, llm.ErrNoCredit):
		l.large.met(r.Size, later, time.Now())
	case isLater && ctx.Err() == nil && (!errors.Is(err, llm.ErrAborted) || errors.Is(err, llm.ErrUnknownEnding)):
		// A server whose word for a normal end we do not know fails every time, and a fallback would hide that.
		l.report(later)
		if l.breaker.failed(later, began, time.Now()) && r.log != nil {
			r.log.Warn("model_unavailable", "provider", l.provider, "model", l.model, "err", logsafe.Err(r.log, err, logsafe.Withheld),
				"do", "nothing if it passes, for roles use their fallbacks or wait; else run `tenure provider check`")
		}
	}
	return answer, err
}

// report says that the model has answered, or why it is unavailable.
func (l link) report(failed *llm.LaterError) {
	u := health.Use{Kind: health.Provider, Name: l.String()}
	switch {
	case failed == nil:
	case errors.Is(failed, llm.ErrNoCredit):
		u.Status = "the account has no credit"
	case failed.Refused:
		u.Status = "its key, address or name is refused"
	case failed.Limited:
		u.Status = "a limit is reached"
	default:
		u.Status = "it is unavailable"
	}

	// After these, the next request may be minutes away.
	u.Certain = failed != nil && (errors.Is(failed, llm.ErrNoCredit) || failed.Refused || failed.After >= maxBackoff)
	l.health.Report(u)
}

// quiet returns an *llm.LaterError while the model has asked a request of that size to wait.
func (l link) quiet(size int, now time.Time) error {
	if err := l.breaker.quiet(now); err != nil {
		return err
	}
	return l.large.quiet(size, now)
}

// ErrBusy matches the *llm.LaterError of a request that has waited in vain for one of its provider's slots.
var ErrBusy = errors.New("still busy")

// acquire waits for one of the provider's slots, for at most half of the time that ctx has left. Then the provider counts
// as at its limit, so that a queue on this node does not use up the mail's attempts.
func (l link) acquire(ctx context.Context) (release func(), err error) {
	if len(l.limits) == 0 {
		return func() {}, nil
	}
	patience := maxQuiet
	if deadline, ok := ctx.Deadline(); ok {
		patience = time.Until(deadline) / 2
	}
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for i, limit := range l.limits {
		if limit.slots.acquire(waiting, limit.n) {
			continue
		}
		releaseAll(l.limits[:i])
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		busy := fmt.Errorf("provider %s is %w with the %d requests that its concurrency allows %s", l.provider, ErrBusy, limit.n, limit.whose)
		return nil, &llm.LaterError{Limited: true, Err: busy}
	}
	return func() { releaseAll(l.limits) }, nil
}

func releaseAll(held []limit) {
	for _, limit := range held {
		limit.slots.release()
	}
}

// unavailable sums up why no model of a chain answers. Models that refuse the key have no say in how long to wait.
func unavailable(links []link, failures []*llm.LaterError) error {
	all := &llm.LaterError{Refused: true}
	var whys []string
	var causes []error
	for i, f := range failures {
		whys, causes = append(whys, links[i].String()+": "+f.Error()), append(causes, f.Err)
		if f.Refused {
			continue
		}
		if all.Refused || f.After < all.After {
			all.After = f.After
		}
		all.Refused, all.Limited = false, all.Limited || f.Limited
	}
	// An aborted answer is retried only a few times, which must not end the wait for another model.
	if slices.ContainsFunc(causes, func(err error) bool { return !errors.Is(err, llm.ErrAborted) }) {
		causes = slices.DeleteFunc(causes, func(err error) bool { return errors.Is(err, llm.ErrAborted) })
	}
	all.Err = &rewordedError{"no model is available: " + strings.Join(whys, "; "), errors.Join(causes...)}
	return all
}

// rewordedError is an error with another text.
type rewordedError struct {
	text string
	err  error
}

func (e *rewordedError) Error() string { return e.text }

func (e *rewordedError) Unwrap() error { return e.err }

// withoutSecrets hides the secrets that an endpoint repeats in its error.
func withoutSecrets(err error, secrets []string) error {
	if err == nil || len(secrets) == 0 {
		return err
	}
	text := secret.Hide(secrets...)(err.Error())
	for _, s := range secrets {
		text = withoutPrefixes(text, s)
	}
	if text == err.Error() {
		return err
	}
	if later, ok := errors.AsType[*llm.LaterError](err); ok { // callers keep this part alone
		hidden := *later
		hidden.Err = &rewordedError{text, later.Err}
		return &hidden
	}
	return &rewordedError{text, err}
}

// withoutPrefixes hides what is left of a secret where a message was cut in the middle of it.
func withoutPrefixes(text, value string) string {
	const minPrefix = 8
	if len(value) <= minPrefix {
		return text
	}
	parts := strings.Split(text, value[:minPrefix])
	for i := 1; i < len(parts); i++ {
		for rest := value[minPrefix:]; rest != "" && parts[i] != "" && parts[i][0] == rest[0]; {
			parts[i], rest = parts[i][1:], rest[1:]
		}
	}
	return strings.Join(parts, "[secret]")
}
