package forge

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	requestTimeout = 30 * time.Second
	maxBody        = 16 << 20
	maxFailure     = 64 << 10
	maxList        = 64 << 20 // bytes in all pages
	maxPages       = 30
	pageSize       = 100 // Gitea allows 50 by default
)

// An answer is the part of a successful response that is used.
type answer struct {
	body              []byte
	etag, link, total string
}

// roundTrip follows no redirect.
func (c *Client) roundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("User-Agent", "tenure")
	response, err := cmp.Or(c.shared.Transport, http.DefaultTransport).RoundTrip(r)
	if err != nil {
		return nil, fmt.Errorf("no answer from %s: %w", r.URL.Host, err)
	}
	return response, nil
}

// send makes a request within the rate limits. token is the one in its header. A status from 400 on is an error.
func (c *Client) send(r *http.Request, token string) (*http.Response, error) {
	if err := c.limit.await(r.Context()); err != nil {
		return nil, err
	}
	response, err := c.roundTrip(r)
	if err != nil || response.StatusCode < http.StatusBadRequest {
		return response, err
	}
	defer response.Body.Close()

	body, _ := io.ReadAll(io.LimitReader(response.Body, maxFailure)) // the status says enough
	message := messageOf(body, token)
	if wait := limitedFor(response.StatusCode, response.Header, message, time.Now()); wait > 0 {
		return nil, c.limit.reached(wait)
	}
	if response.StatusCode == http.StatusUnauthorized {
		c.minted.Store(nil)
	}

	return nil, c.failure(r, response.StatusCode, message)
}

// A patch is the body of a request that changes these fields.
type patch map[string]string

// newRequest returns a GET if body is nil, a PATCH if it is a patch, and otherwise a POST.
func (c *Client) newRequest(ctx context.Context, token, path string, body any) (*http.Request, error) {
	method := http.MethodGet
	var content bytes.Buffer
	if body != nil {
		method = http.MethodPost
		if err := json.NewEncoder(&content).Encode(body); err != nil {
			return nil, err
		}
	}
	if _, changes := body.(patch); changes {
		method = http.MethodPatch
	}

	r, err := http.NewRequestWithContext(ctx, method, c.api+path, &content)
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/vnd.github+json, application/json")

	return r, nil
}

// exchange makes a request, and decodes its answer. A GET is conditional if an earlier answer is still kept.
func (c *Client) exchange(ctx context.Context, token, path string, body, into any) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r, err := c.newRequest(ctx, token, path, body)
	if err != nil {
		return answer{}, err
	}

	key := c.key + r.Method + path
	a, kept := c.shared.cache.answers.Get(key)
	if kept {
		r.Header.Set("If-None-Match", a.etag)
	}
	response, err := c.send(r, token)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()

	switch status := response.StatusCode; {
	case status == http.StatusNotModified && kept:
		a.link = cmp.Or(response.Header.Get("Link"), a.link)
	case status >= http.StatusMultipleChoices:
		return answer{}, c.failure(r, status, "")
	default:
		if a, err = readAnswer(response); err != nil {
			return answer{}, fmt.Errorf("%s: %w", r.URL.Path, err)
		}
		if body == nil && a.etag != "" {
			c.shared.cache.add(key, a)
		}
	}

	if err := json.Unmarshal(a.body, into); err != nil {
		return answer{}, fmt.Errorf("the answer to %s cannot be read; check repository.url and repository.api: %w", r.URL.Path, err)
	}

	return a, nil
}

func readAnswer(r *http.Response) (answer, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if len(body) > maxBody {
		err = ErrTooLong
	}
	return answer{body: body, etag: r.Header.Get("ETag"), link: r.Header.Get("Link"), total: r.Header.Get("X-Total-Count")}, err
}

// call is exchange with the repository's token.
func (c *Client) call(ctx context.Context, path string, body, into any) (answer, error) {
	token, err := c.token(ctx)
	if err != nil {
		return answer{}, err
	}
	return c.exchange(ctx, token, path, body, into)
}

func get[T any](ctx context.Context, c *Client, path string) (value T, err error) {
	_, err = c.call(ctx, path, nil, &value)
	return value, err
}

// paging says how Gitea ends a list. GitHub ends all its lists in one way.
type paging int

const (
	byTotal    paging = iota // X-Total-Count counts the whole list
	untilEmpty               // X-Total-Count counts only the page, and a short page need not be the last
	unpaged                  // every page is the whole list
)

func list[T any](ctx context.Context, c *Client, path string, how paging) ([]T, error) {
	return listIn(ctx, c, path, how, func(page []T) []T { return page })
}

// listIn reads a list whose pages have the type P. It numbers the pages itself, so no link can lead the token elsewhere.
func listIn[P, T any](ctx context.Context, c *Client, path string, how paging, itemsOf func(P) []T) (all []T, _ error) {
	path, query, _ := strings.Cut(path, "?")
	size := "per_page"
	if c.gitea {
		size = "limit"
	}
	query = strings.TrimPrefix(fmt.Sprintf("%s&%s=%d", query, size, pageSize), "&")

	read := 0
	for n := 1; n <= maxPages && read <= maxList; n++ {
		var page P
		a, err := c.call(ctx, fmt.Sprintf("%s?%s&page=%d", path, query, n), nil, &page)
		if err != nil {
			return nil, err
		}

		items := itemsOf(page)
		all = append(all, items...)
		read += len(a.body)
		if c.isLast(a, how, len(items), len(all)) {
			return all, nil
		}
	}

	return nil, fmt.Errorf("%s: %w", path, ErrTooLong)
}

func (c *Client) isLast(page answer, how paging, items, soFar int) bool {
	if !c.gitea { // a full page keeps its ETag when another comes after it
		return items < pageSize && !strings.Contains(page.link, `rel="next"`)
	}
	total, err := strconv.Atoi(page.total)
	hasAll := how == byTotal && err == nil && soFar >= total

	return hasAll || items == 0 || how == unpaged
}
