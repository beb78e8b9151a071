// Package client keeps programs working that were written against the first release's API client.
//
// Deprecated: use github.com/seat-tenure/tenure/graph/client.
package client

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/process/statedir"
)

// The constants of graph/client.
const (
	DefaultAddr     = client.DefaultAddr
	CodeUnavailable = client.CodeUnavailable
)

type (
	// Client talks to one node.
	Client = client.Client
	// APIError is one error of an answer.
	APIError = client.APIError
	// LostError says that a request got no answer. The node may have carried it out.
	LostError = client.LostError
)

// New returns a client of the node at addr. Nodes on this machine used to ask for no token, so the client
// starts with the one that such a node left for this user. Set Token to use another.
func New(addr string, timeout time.Duration) (*Client, error) {
	cl, err := client.New(addr, timeout)
	if err != nil {
		return nil, err
	}
	cl.OwnToken(statedir.Token)
	return cl, nil
}

// Ask sends a query and returns its answer as a T.
func Ask[T any](ctx context.Context, cl *Client, query string, variables map[string]any) (T, error) {
	return client.Ask[T](ctx, cl, query, variables)
}

// AskPart is Ask, but returns as unseen why fields are missing. It adds longer to the client's timeout.
func AskPart[T any](ctx context.Context, cl *Client, query string, variables map[string]any, longer time.Duration) (_ T, unseen, err error) {
	return client.AskPart[T](ctx, cl.WithExtraTime(longer), query, variables)
}
