// Package callback is the channel that posts the results of work to applications, signed as Standard Webhooks.
// See docs/design/channels.md.
package callback

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retryafter"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

const (
	timeout = 20 * time.Second // Standard Webhooks advises 15 to 30 s
	// unknownFor is how long a post waits for its callback to be in the company. The node that took the mail may have had
	// a newer revision than this one.
	unknownFor    = time.Minute
	maxRetryAfter = time.Hour
	maxDrained    = 64 << 10
)

// Channel implements channel.Channel.
type Channel struct {
	channel.Defaults

	Company   func() company.Company
	Secret    func(ctx context.Context, name string) (string, error)
	Transport http.RoundTripper // nil: http.DefaultTransport
}

// Traits implements channel.Channel.
func (*Channel) Traits() channel.Traits {
	return channel.Traits{
		Scheme: strings.TrimSuffix(events.CallbackPrefix, ":"), Name: "its callback", Resend: channel.SameID, Timeout: timeout, Machine: true,
		Advice: "check the callback's url and secret in the company file, and that its receiver answers with a 2xx status",
	}
}

// Audience implements channel.Channel. A name that the company lacks is an address too, so that its post fails visibly.
func (*Channel) Audience(_ company.Role, to string) string {
	if name, ok := strings.CutPrefix(to, events.CallbackPrefix); !ok || name == "" {
		return ""
	}
	return "the application that asked for this work"
}

// Prepare implements channel.Channel.
func (c *Channel) Prepare(ctx context.Context, p channel.Post) error {
	_, _, err := c.target(ctx, p)
	return err
}

// target looks the callback up anew for each attempt, so that correcting it in the company rescues the posts that wait.
func (c *Channel) target(ctx context.Context, p channel.Post) (address string, _ []*standardwebhooks.Webhook, err error) {
	now := c.Company()
	if err := now.CheckReplyTo(p.To); err != nil {
		if time.Since(p.Since) >= unknownFor {
			err = channel.Permanent(err)
		}
		return "", nil, err
	}
	to := now.Callbacks[strings.TrimPrefix(p.To, events.CallbackPrefix)]
	secret, err := c.Secret(ctx, to.Secret)
	if err != nil {
		return "", nil, err
	}
	signers := signersOf(secret)
	if len(signers) == 0 {
		return "", nil, fmt.Errorf("the secret %q is not a key of Standard Webhooks; make one with: echo whsec_$(openssl rand -base64 32)", to.Secret)
	}
	return to.URL, signers, nil
}

// signersOf returns a signer for each key in a secret. As for hooks, a line that is no key is passed over.
func signersOf(secret string) (signers []*standardwebhooks.Webhook) {
	keys := units.Keys(secret)
	// base64 and openssl break a long key into lines. The prefix of a second key is not base64, so it does not join.
	if joined, err := standardwebhooks.NewWebhook(strings.Join(keys, "")); err == nil && len(keys) > 0 {
		return []*standardwebhooks.Webhook{joined}
	}
	for _, key := range keys {
		if signer, err := standardwebhooks.NewWebhook(key); err == nil {
			signers = append(signers, signer)
		}
	}
	return signers
}

// payload returns the body of a post, which is the same on every node.
func payload(p channel.Post) ([]byte, error) {
	body := struct {
		Seat         string             `json:"seat"`
		ID           string             `json:"id"`
		Conversation *string            `json:"conversation"`
		Outcome      events.TurnOutcome `json:"outcome"`
		Reply        json.RawMessage    `json:"reply"`
		Stopped      bool               `json:"stopped,omitempty"` // receivers know only the outcomes done and failed
	}{Seat: p.Seat, ID: cmp.Or(p.For, p.ID), Outcome: events.OutcomeFailed, Stopped: p.Completion.Outcome == events.OutcomeStopped}
	if p.Conversation != "" {
		body.Conversation = &p.Conversation
	}
	if p.HasWords() {
		if body.Outcome = events.OutcomeDone; len(p.Completion.Reply) > 0 {
			body.Reply = p.Completion.Reply
		}
	}
	if p.Kind == channel.KindEscalated { // a help desk passes the text on, and calls its staff
		body.Outcome = events.OutcomeDone
		body.Reply, _ = json.Marshal(map[string]any{"text": p.Text, "escalated": true}) // these always encode
	}
	return json.Marshal(body)
}

// Send implements channel.Channel.
func (c *Channel) Send(ctx context.Context, p channel.Post) (message string, _ error) {
	req, err := c.request(ctx, p)
	if err != nil {
		return "", channel.NotSent(err)
	}
	client := http.Client{Transport: c.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(req)
	if err != nil {
		return "", &health.Error{Err: fmt.Errorf("%s: %w", p.To, withoutURL(err)), Status: health.NoAnswer}
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, maxDrained)) // so that the connection is reused
	if err := refusal(p.To, resp); err != nil {
		return "", health.HTTPError(err, resp.StatusCode)
	}
	return req.Header.Get(standardwebhooks.HeaderWebhookID), nil
}

func (c *Channel) request(ctx context.Context, p channel.Post) (*http.Request, error) {
	address, signers, err := c.target(ctx, p)
	if err != nil {
		return nil, err
	}
	body, err := payload(p)
	if err != nil {
		return nil, channel.Permanent(err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return nil, withoutURL(err)
	}
	id, now := "msg_"+p.Key()[:32], time.Now()
	signatures := make([]string, len(signers))
	for i, signer := range signers {
		if signatures[i], err = signer.Sign(id, now, body); err != nil {
			return nil, err
		}
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "tenure")
	req.Header.Set(standardwebhooks.HeaderWebhookID, id)
	req.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	req.Header.Set(standardwebhooks.HeaderWebhookSignature, strings.Join(signatures, " "))
	return req, nil
}

// withoutURL keeps an address out of logs. Some services have a key in its path.
func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}

// refusal returns nil for a response that accepts a post. All others but 410 are retried, as Standard Webhooks has it:
// a 401 or 404 is often a receiver that is being deployed.
func refusal(to string, resp *http.Response) error {
	err := fmt.Errorf("%s answered with status %d", to, resp.StatusCode)
	switch class := resp.StatusCode / 100; {
	case class == 2:
		return nil
	case resp.StatusCode == http.StatusGone:
		return channel.Permanent(err)
	case class == 3:
		return fmt.Errorf("%w; redirects are not followed, so write the final url into the company file", err)
	}
	if wait, ok := retryafter.Parse(resp.Header, time.Now(), maxRetryAfter); ok {
		return channel.RetryAfter(err, wait)
	}
	return err
}
