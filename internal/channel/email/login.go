package email

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-sasl"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/secret/oauth"
)

const (
	xoauth2Name = "XOAUTH2"
	tokenPause  = 30 * time.Second // after a refusal, or each reply that waits would ask the token endpoint again
)

// A TokenCache has a node's access tokens, which reading, sending and filing share. Its zero value is ready for use.
type TokenCache struct {
	Transport http.RoundTripper // to the token endpoints; nil for the default

	mu       sync.Mutex
	accounts map[string]cachedTokens // by address
}

type cachedTokens struct {
	client oauth.Client
	tokens *oauth.Tokens
}

// of returns the tokens of an account. It starts afresh when the client or one of its secrets has changed.
func (c *TokenCache) of(address string, client oauth.Client) *oauth.Tokens {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.accounts[address]; reflect.DeepEqual(known.client, client) {
		return known.tokens
	}
	if c.accounts == nil {
		c.accounts = map[string]cachedTokens{}
	}
	fresh := cachedTokens{client: client}
	client.Transport, client.Pause = c.Transport, tokenPause
	fresh.tokens = oauth.NewTokens(client)
	c.accounts[address] = fresh
	return fresh.tokens
}

// credentials are for one login. They have a password or a bearer.
type credentials struct {
	password string
	bearer   *xoauth2
}

func (a Access) credentials(ctx context.Context, account *company.EmailAccount) (credentials, error) {
	o := account.OAuth
	if o == nil {
		password, err := a.Secret(ctx, account.Password)
		return credentials{password: password}, err
	}
	client := oauth.Client{TokenURL: o.TokenURL, ID: o.ClientID, Secret: o.ClientSecret, RefreshToken: o.RefreshToken, Scopes: o.Scopes}
	for _, text := range []*string{&client.ID, &client.Secret, &client.RefreshToken} {
		expanded, err := company.ExpandNodeSecrets(*text, func(name string) (string, error) { return a.Secret(ctx, name) })
		if err != nil {
			return credentials{}, err
		}
		*text = expanded
	}
	tokens := a.Tokens.of(account.Address, client)
	token, err := tokens.Get(ctx)
	if err != nil {
		return credentials{}, err
	}
	return credentials{bearer: &xoauth2{user: account.User, token: token, tokens: tokens}}, nil
}

// xoauth2 is one exchange of the SASL mechanism with which Google and Microsoft take an access token.
type xoauth2 struct {
	user, token string
	tokens      *oauth.Tokens
	challenge   []byte // the reason for a refusal, in JSON; nil if the server has given none
}

func (x *xoauth2) response() []byte {
	return []byte("user=" + x.user + "\x01auth=Bearer " + x.token + "\x01\x01")
}

// Start implements sasl.Client.
func (x *xoauth2) Start() (mechanism string, response []byte, _ error) {
	return xoauth2Name, x.response(), nil
}

// Next implements sasl.Client. A challenge is always a refusal, which the server completes after an empty response.
func (x *xoauth2) Next(challenge []byte) ([]byte, error) {
	x.challenge = challenge
	return []byte{}, nil
}

// login runs the exchange. After a failure, the next login gets a new token.
func (x *xoauth2) login(authenticate func(sasl.Client) error) error {
	err := authenticate(x)
	if err == nil {
		return nil
	}
	x.tokens.Reject(x.token)
	text := err.Error()
	if len(x.challenge) > 0 {
		text += fmt.Sprintf("; the server says of the access token: %s", strings.TrimSpace(string(x.challenge)))
	}
	// A server may quote the command that it refuses.
	text = strings.ReplaceAll(text, base64.StdEncoding.EncodeToString(x.response()), "[secret]")
	return errors.New(x.tokens.Redact(text))
}
