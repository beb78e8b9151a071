// Package tokenfiles finds the nodes that accept other API tokens than this one. Fingerprints pass only between nodes,
// and are never stored. The result has nothing but the ids of nodes.
package tokenfiles

import (
	"context"
	"crypto/rand"
	"sync"
	"time"
)

// patience keeps a node that has just died from holding up `tenure fleet`.
const patience = time.Second

// A Comparison sorts nodes by their files of tokens. Nodes that have no such file are left out.
type Comparison struct{ Same, Different, Unknown []string }

// Ask returns the fingerprint of a node's file with that salt, or "" if the node has no file.
type Ask func(ctx context.Context, node, salt string) (string, error)

// Compare asks all nodes at once, and compares their fingerprints with this node's own.
func Compare(ctx context.Context, own func(salt string) string, nodes []string, ask Ask) (c Comparison) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	salt := rand.Text()
	want := own(salt)

	got := make([]string, len(nodes))
	errs := make([]error, len(nodes))
	var asking sync.WaitGroup
	for i, node := range nodes {
		asking.Go(func() { got[i], errs[i] = ask(ctx, node, salt) })
	}
	asking.Wait()

	for i, node := range nodes {
		switch {
		case errs[i] != nil:
			c.Unknown = append(c.Unknown, node)
		case got[i] == want:
			c.Same = append(c.Same, node)
		case got[i] != "":
			c.Different = append(c.Different, node)
		}
	}

	return c
}
