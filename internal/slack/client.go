package slack

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	slackgo "github.com/slack-go/slack"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/retry"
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
	base := strings.TrimSuffix(cmp.Or(w.URL, slackgo.APIURL), "/") + "/"
	return bot{slackgo.New(token, slackgo.OptionAPIURL(base), slackgo.OptionHTTPClient(strictClient{w.Transport})), w, token}, err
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
		seconds, _ := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16) // without one, the caller backs off
		return nil, &slackgo.RateLimitedError{RetryAfter: time.Duration(seconds) * time.Second}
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

func (i identity) wrote(m slackgo.Message) bool {
	return m.User != "" && m.User == i.user || m.BotID != "" && m.BotID == i.bot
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
func (b bot) read(ctx context.Context, at Address, oldest time.Time, fn func(m slackgo.Message, own bool)) error {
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
	return fmt.Errorf("%s could not be read to its end", at)
}

func (b bot) page(ctx context.Context, at Address, oldest time.Time, cursor string) (_ []slackgo.Message, more bool, next string, _ error) {
	if at.TS != "" {
		return b.GetConversationRepliesContext(ctx, &slackgo.GetConversationRepliesParameters{
			ChannelID: at.Channel, Timestamp: at.TS, Cursor: cursor, Limit: pageSize, IncludeAllMetadata: true,
		})
	}
	r, err := b.GetConversationHistoryContext(ctx, &slackgo.GetConversationHistoryParameters{
		ChannelID: at.Channel, Oldest: fmt.Sprintf("%d.000000", oldest.Unix()), Cursor: cursor, Limit: pageSize, IncludeAllMetadata: true,
	})
	if err != nil {
		return nil, false, "", err
	}
	return r.Messages, r.HasMore, r.ResponseMetaData.NextCursor, nil
}

// post sends p once, and returns the message's timestamp.
func (b bot) post(ctx context.Context, p channel.Post) (string, error) {
	to, _ := ParseAddress(p.To)
	payload := map[string]any{"id": p.ID}
	if p.Label() != "" {
		payload["kind"] = p.Label()
	}
	markdown, fallback := render(p.Text)
	options := []slackgo.MsgOption{
		slackgo.MsgOptionBlocks(slackgo.NewMarkdownBlock("", markdown)), slackgo.MsgOptionText(fallback, false),
		slackgo.MsgOptionDisableLinkUnfurl(), slackgo.MsgOptionDisableMediaUnfurl(),
		slackgo.MsgOptionMetadata(slackgo.SlackMetadata{EventType: replyEventType, EventPayload: payload}),
	}
	if to.TS != "" {
		options = append(options, slackgo.MsgOptionTS(to.TS))
	}
	_, ts, err := b.PostMessageContext(ctx, to.Channel, options...)
	return ts, err
}

// search returns the timestamp of the message that p became, or "" if a complete read lacks it. The author counts
// too, because one message can wake two seats.
func (b bot) search(ctx context.Context, p channel.Post, oldest time.Time) (ts string, _ error) {
	to, _ := ParseAddress(p.To)
	err := b.read(ctx, to, oldest, func(m slackgo.Message, own bool) {
		if id, kind := postOf(m); own && id == p.ID && kind == p.Label() {
			ts = m.Timestamp
		}
	})
	if ts != "" {
		return ts, nil
	}
	return "", err
}

// postOf reads the metadata that post attaches.
func postOf(m slackgo.Message) (id, kind string) {
	if m.Metadata.EventType == replyEventType {
		id, _ = m.Metadata.EventPayload["id"].(string)
		kind, _ = m.Metadata.EventPayload["kind"].(string)
	}
	return id, kind
}

// Slack's error codes that pass. After the second kind, part of the request may have been carried out.
var (
	limitCodes  = []string{"ratelimited", "rate_limited"}
	outageCodes = []string{"internal_error", "fatal_error", "service_unavailable", "request_timeout", "team_added_to_org", "org_login_required"}
)

func codeOf(err error) string {
	r, _ := errors.AsType[slackgo.SlackErrorResponse](err)
	return r.Err
}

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
