package node

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// twin tells that another process lives under this node's id, such as one on a copy of its disk.
type twin chan error

func (t twin) found(err error) {
	select {
	case t <- err:
	default: // it is known
	}
}

// await returns an error once there is a twin. A node that carries the log then ends, and its server with it: the
// others would count the votes and the copies of both as those of one server, and could lose acknowledged writes.
func (t twin) await(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case err := <-t:
		return &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("this node stops, since two servers with one identity can lose parts of the log: %w", err)}
	}
}
