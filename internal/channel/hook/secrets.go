package hook

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	secretTTL  = 10 * time.Second
	failureTTL = time.Second
)

// SecretCache keeps secrets for 10 s, so that a flood of requests does not become a flood of calls to a vault.
type SecretCache struct {
	Read func(ctx context.Context, name string) (string, error) // must have a timeout of its own

	reading singleflight.Group
	cached  sync.Map // cachedSecret by name
}

type cachedSecret struct {
	value   string
	err     error
	expires time.Time
}

// Get returns a secret. A read outlasts a caller that gives up, so that the sender's retry finds the value.
func (c *SecretCache) Get(ctx context.Context, name string) (string, error) {
	found, _ := c.cached.Load(name)
	if s, ok := found.(cachedSecret); ok && time.Now().Before(s.expires) {
		return s.value, s.err
	}
	read := c.reading.DoChan(name, func() (any, error) {
		value, err := c.Read(context.WithoutCancel(ctx), name)
		ttl := secretTTL
		if err != nil {
			ttl = failureTTL
		}
		c.cached.Store(name, cachedSecret{value, err, time.Now().Add(ttl)})
		return value, err
	})
	select {
	case <-ctx.Done():
		return "", fmt.Errorf("secret %q: %w", name, context.Cause(ctx))
	case r := <-read:
		return r.Val.(string), r.Err
	}
}
