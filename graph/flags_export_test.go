package graph

import "context"

// FlaggedMail returns what a rehearsal of a seat's flagged turns begins with.
func FlaggedMail(ctx context.Context, deps Deps, handle string) ([]string, error) {
	return (&resolver{deps: &deps}).flaggedMail(ctx, handle)
}
