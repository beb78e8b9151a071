// Package forge is a small client for the issues, pull requests and checks of one repository on GitHub or Gitea.
//
// A token goes only to the repository's host and its API. A list is whole, or an error. After a rate limit, all requests
// with that secret fail at once until the limit has passed. All methods may be called from several goroutines.
//
// The forges' own libraries have different types for the few requests that are needed, and would still leave the cache,
// the limits on sizes, App tokens and Gitea's paging to this package.
package forge

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/seat-tenure/tenure/events"
)

// The values of events.RepositorySpec.API.
const (
	GitHub = "github"
	Gitea  = "gitea"
)

const maxClients = 1024

// Clients keeps what a process has learned about its repositories. It must not be copied after its first use.
type Clients struct {
	Secret    func(ctx context.Context, name string) (string, error)
	Transport http.RoundTripper // nil for the default
	ReadOnly  bool              // the tokens of a GitHub App can only read the code

	once    sync.Once
	clients *lru.Cache[string, *Client]
	limits  *lru.Cache[string, *limit]
	cache   *cache
}

// A Client is for one repository, one base branch and one value of its secret. Ask Clients.Of again for each piece of work.
type Client struct {
	location
	shared *Clients
	key    string
	gitea  bool
	base   string // "" for the default branch
	limit  *limit

	secretName, secret string
	appID              string // "" if secret is a token
	workflows          bool   // the app's tokens may change workflows, because the holder keeps the command from doing so

	minted   atomic.Pointer[appToken]
	self     atomic.Pointer[string]
	newest   atomic.Pointer[settings]
	branches atomic.Pointer[map[int]string] // of Gitea's open pull requests; "" for those from forks
	texts    texts
}

// Of returns the client of a repository, without a request. A rotated secret gets a new client.
func (cs *Clients) Of(ctx context.Context, repo events.RepositorySpec) (*Client, error) {
	cs.once.Do(func() {
		cs.clients, _ = lru.New[string, *Client](maxClients) // only a size below 1 fails
		cs.limits, _ = lru.New[string, *limit](maxClients)
		cs.cache = newCache()
	})

	at, err := locate(repo)
	if err != nil {
		return nil, err
	}
	c := &Client{location: at, shared: cs, gitea: repo.API == Gitea, base: repo.Base, secretName: repo.Token, appID: repo.AppID}
	if c.appID != "" {
		c.secretName = repo.AppKey
		c.workflows = repo.ProtectsWorkflows(".github")
	}

	secret, err := cs.Secret(ctx, c.secretName)
	if err != nil {
		return nil, misconfigured("its secret cannot be read", "store the secret %s on this node: %v", c.secretName, err)
	}
	c.secret = strings.TrimSpace(secret)

	account := events.DigestAll(c.api, c.appID, c.secret)
	c.key = events.DigestAll(account, c.name, c.base, c.secretName, fmt.Sprint(c.workflows))
	c.limit = keep(cs.limits, account, newLimit(c.gitea))

	return keep(cs.clients, c.key, c), nil
}

// keep returns the value of a key. If the key is missing, it stores and returns fresh.
func keep[V any](in *lru.Cache[string, V], key string, fresh V) V {
	if old, found, _ := in.PeekOrAdd(key, fresh); found {
		return old
	}
	return fresh
}

// Token returns the password for git, whose user is x-access-token. That of a GitHub App lasts for ten more minutes at least.
func (cs *Clients) Token(ctx context.Context, repo events.RepositorySpec) (string, error) {
	c, err := cs.Of(ctx, repo)
	if err != nil {
		return "", err
	}
	return c.token(ctx)
}

type location struct {
	web, api string // without a final slash
	name     string // OWNER/NAME
}

// Name returns OWNER/NAME, or "" if the repository's address is malformed.
func Name(repo events.RepositorySpec) string {
	at, _ := locate(repo)
	return at.name
}

// Same reports whether two settings name one repository.
func Same(a, b events.RepositorySpec) bool {
	first, _ := locate(a)
	second, _ := locate(b)

	return first.api == second.api && strings.EqualFold(first.name, second.name)
}

func locate(repo events.RepositorySpec) (location, error) {
	web := strings.TrimSuffix(strings.TrimRight(repo.URL, "/"), ".git")
	u, err := url.Parse(web)
	if err != nil || u.Host == "" || strings.Count(u.Path, "/") < 2 {
		return location{}, misconfigured("its address is malformed", "write repository.url as https://HOST/OWNER/NAME")
	}

	parts := strings.Split(u.EscapedPath(), "/")
	owner := len(parts) - 2
	if owner < 1 {
		return location{}, misconfigured("its address is malformed", "write repository.url without escaped slashes")
	}
	at := location{web: web, name: strings.Join(parts[owner:], "/")}
	root := u.Scheme + "://" + u.Host + strings.Join(parts[:owner], "/")

	switch host := strings.TrimPrefix(strings.ToLower(u.Host), "www."); {
	case repo.API == Gitea:
		at.api = root + "/api/v1"
	case host == "github.com" || strings.HasSuffix(host, ".ghe.com"):
		at.api = "https://api." + host
	default:
		at.api = root + "/api/v3"
	}

	return at, nil
}

// at returns a path of the API below the repository.
func (c *Client) at(format string, args ...any) string {
	return "/repos/" + c.name + fmt.Sprintf(format, args...)
}
