package slack

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	slackgo "github.com/slack-go/slack"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/retryafter"
)

const (
	requestTimeout = 10 * time.Second
	maxResponse    = 32 << 20
	pageSize       = 200
	maxPages       = 500

	replyEventType = "tenure_reply"
)

// WebAPI calls Slack for the seats of a node. It may be used from any goroutine.
type WebAPI struct {
	channel.Defaults

	URL       string // "" for Slack's own
	Transport http.RoundTripper
	Secret    func(ctx context.Context, name string) (string, error)

	identities sync.Map // identity by token
}

// bot is the Web API with one token.
type bot struct {
	*slackgo.Client
	api   *WebAPI
	token string
}

func (w *WebAPI) bot(ctx context.Context, tokenName string) (bot, error) {
	token, err := w.Secret(ctx, tokenName)
	token = strings.TrimSpace(token)
	return bot{slackgo.New(token, slackgo.OptionAPIURL(w.base()), slackgo.OptionHTTPClient(strictClient{w.Transport})), w, token}, err
}

func (w *WebAPI) base() string { return strings.TrimSuffix(cmp.Or(w.URL, slackgo.APIURL), "/") + "/" }

// call calls a method, and decodes its response into out unless that is nil. The library would decode every block of
// every message, and fail at the first that it does not know.
func (b bot) call(ctx context.Context, method string, form url.Values, out any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, b.api.base()+method, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+b.token)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := strictClient{b.api.Transport}.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return slackgo.StatusCodeError{Code: resp.StatusCode, Status: resp.Status}
	}
	body, _ := io.ReadAll(resp.Body) // from memory
	var verdict struct{ Error string }
	if err := json.Unmarshal(body, &verdict); err != nil || verdict.Error == "" && out == nil {
		return err
	}
	if verdict.Error != "" {
		return slackgo.SlackErrorResponse{Err: verdict.Error}
	}
	return json.Unmarshal(body, out)
}

// strictClient bounds each request, and follows no redirect, which would carry the token elsewhere. It also refuses
// a 200 with neither ok nor an error: the library takes that for success, and an empty thread would allow a second post.
type strictClient struct{ transport http.RoundTripper }

func (c strictClient) Do(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(req.Context(), requestTimeout)
	defer cancel()
	resp, err := c.transport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusTooManyRequests {
		wait, _ := retryafter.Parse(resp.Header, time.Now(), math.MaxUint16*time.Second) // without one, the caller backs off
		return nil, &slackgo.RateLimitedError{RetryAfter: wait}
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err != nil {
		return nil, err
	}
	var verdict struct {
		OK    bool
		Error string
	}
	if resp.StatusCode == http.StatusOK && (json.Unmarshal(body, &verdict) != nil || !verdict.OK && verdict.Error == "") {
		return nil, errors.New("the response is not one of Slack's Web API")
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

// identity is who a token posts as.
type identity struct{ team, user, bot string }

func (i identity) wrote(m object) bool {
	return i.user != "" && m.text("user") == i.user || i.bot != "" && m.text("bot_id") == i.bot
}

func (b bot) authenticate(ctx context.Context) (identity, error) {
	r, err := b.AuthTestContext(ctx)
	if err != nil {
		return identity{}, fmt.Errorf("auth.test: %w", err)
	}
	self := identity{r.TeamID, r.UserID, r.BotID}
	b.api.identities.Store(b.token, self)
	return self, nil
}

func (b bot) identity(ctx context.Context) (identity, error) {
	if self, ok := b.api.identities.Load(b.token); ok {
		return self.(identity), nil
	}
	return b.authenticate(ctx)
}

// read calls fn with each message of a thread, or of a channel's top level from oldest on. It returns nil only if
// it read them all.
func (b bot) read(ctx context.Context, at Address, oldest time.Time, fn func(m object, own bool)) error {
	self, err := b.identity(ctx)
	if err != nil {
		return err
	}
	cursor := ""
	for range maxPages {
		page, more, next, err := b.page(ctx, at, oldest, cursor)
		if wait := retryAfter(err); wait > 0 && hasTime(ctx, wait) && retry.Sleep(ctx, wait) {
			continue // starting over would meet the same limit
		}

		if err != nil && cursor != "" { // Slack has answered for the first page, so this is no outage
			return channel.Unsearchable(fmt.Errorf("%s could not be read to its end: %w", at, err))
		}
		if err != nil {
			return err
		}
		for _, m := range page {
			fn(m, self.wrote(m))
		}
		if !more && next == "" {
			return nil
		}
		if next == "" || next == cursor {
			break
		}
		cursor = next
	}

	return channel.Unsearchable(fmt.Errorf("%s could not be read to its end", at))
}

func (b bot) page(ctx context.Context, at Address, oldest time.Time, cursor string) (_ []object, more bool, next string, _ error) {
	method, form := "conversations.replies", url.Values{"channel": {at.Channel}, "limit": {strconv.Itoa(pageSize)}, "include_all_metadata": {"1"}}
	if at.TS != "" {
		form.Set("ts", at.TS)
	} else {
		method = "conversations.history"
		form.Set("oldest", fmt.Sprintf("%d.000000", oldest.Unix()))
	}
	if cursor != "" {
		form.Set("cursor", cursor)
	}
	var page struct {
		Messages []object
		More     bool   `json:"has_more"`
		Metadata object `json:"response_metadata"`
	}
	err := b.call(ctx, method, form, &page)
	return page.Messages, page.More, page.Metadata.text("next_cursor"), err
}

// post sends p once, and returns the message's timestamp. Slack expands Markdown into blocks and refuses more than 50,
// so what it refuses is sent as plain text. So is a person's reply, which is no Markdown.
func (b bot) post(ctx context.Context, p channel.Post) (string, error) {
	to, _ := ParseAddress(p.To)
	payload := map[string]any{"id": p.ID}
	if p.Label() != "" {
		payload["kind"] = p.Label()
	}
	common := slackgo.MsgOptionCompose(
		slackgo.MsgOptionDisableLinkUnfurl(), slackgo.MsgOptionDisableMediaUnfurl(),
		slackgo.MsgOptionMetadata(slackgo.SlackMetadata{EventType: replyEventType, EventPayload: payload}),
	)
	if to.TS != "" {
		common = slackgo.MsgOptionCompose(common, slackgo.MsgOptionTS(to.TS))
	}
	markdown, fallback := render(p.Text)
	plain := slackgo.MsgOptionText(escape(markdown), false)
	if p.Kind == channel.KindPerson {
		_, ts, err := b.PostMessageContext(ctx, to.Channel, common, plain)
		return ts, err
	}
	_, ts, err := b.PostMessageContext(ctx, to.Channel, common,
		slackgo.MsgOptionBlocks(slackgo.NewMarkdownBlock("", markdown)), slackgo.MsgOptionText(fallback, false))
	if slices.Contains(blockCodes, codeOf(err)) {
		_, ts, err = b.PostMessageContext(ctx, to.Channel, common, plain)
	}
	return ts, err
}

// search returns the timestamp of the message that p became, or "" if a complete read lacks it. The author counts
// too, because one message can wake two seats.
func (b bot) search(ctx context.Context, p channel.Post, oldest time.Time) (ts string, _ error) {
	to, _ := ParseAddress(p.To)
	err := b.read(ctx, to, oldest, func(m object, own bool) {
		if id, kind := postOf(m); own && id == p.ID && kind == p.Label() {
			ts = m.text("ts")
		}
	})
	if ts != "" {
		return ts, nil
	}
	return "", err
}

// postOf reads the metadata that post attaches.
func postOf(m object) (id, kind string) {
	if metadata := m.child("metadata"); metadata.text("event_type") == replyEventType {
		payload := metadata.child("event_payload")
		id, kind = payload.text("id"), payload.text("kind")
	}
	return id, kind
}

// blockCodes are the errors with which Slack refuses a message for its blocks.
var blockCodes = []string{"invalid_blocks", "invalid_blocks_format", "msg_blocks_too_long", "msg_too_long"}

// Slack's error codes that pass. After the second kind, part of the request may have been carried out.
var (
	limitCodes  = []string{"ratelimited", "rate_limited"}
	outageCodes = []string{"internal_error", "fatal_error", "service_unavailable", "request_timeout", "team_added_to_org", "org_login_required"}
)

func codeOf(err error) string {
	r, _ := errors.AsType[slackgo.SlackErrorResponse](err)
	return r.Err
}

var tokenCodes = []string{"invalid_auth", "not_authed", "token_revoked", "token_expired", "account_inactive"}

func refusesToken(err error) bool { return slices.Contains(tokenCodes, codeOf(err)) }

// permanent reports whether Slack would refuse a retry too.
func permanent(err error) bool {
	code := codeOf(err)
	return code != "" && !slices.Contains(limitCodes, code) && !slices.Contains(outageCodes, code)
}

// notSent reports whether a failed request certainly had no effect.
func notSent(err error) bool {
	_, limited := errors.AsType[*slackgo.RateLimitedError](err)
	op, network := errors.AsType[*net.OpError](err)
	return limited || network && op.Op == "dial" || slices.Contains(limitCodes, codeOf(err))
}

func retryAfter(err error) time.Duration {
	if limited, ok := errors.AsType[*slackgo.RateLimitedError](err); ok {
		return limited.RetryAfter
	}
	return 0
}

func hasTime(ctx context.Context, d time.Duration) bool {
	deadline, bounded := ctx.Deadline()
	return !bounded || time.Until(deadline) > d
}
