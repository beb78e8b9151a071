package broker

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events/level"
)

// ErrFewCopies is what Open returns if it would found a fleet whose log has fewer copies than there are servers.
// Earlier builds founded such fleets: Open uses those that exist.
var ErrFewCopies = errors.New("the log would not have a copy on each server")

// mayFound returns ErrFewCopies if the fleet's first stream does not exist and cfg would keep it on some of the
// servers only.
func (j *JetStream) mayFound(ctx context.Context, js jetstream.JetStream, first string, cfg Config) error {
	if cfg.Replicas >= cfg.Servers {
		return nil
	}
	founded := true
	err := j.retry(ctx, first, func(ctx context.Context) error {
		_, err := js.Stream(ctx, first)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			founded, err = false, nil
		}
		return err
	})
	if err == nil && !founded && cfg.Servers%2 == 0 {
		return fmt.Errorf("stream.cluster.routes: %w: a new fleet has 3 or 5 servers, and not %d", ErrFewCopies, cfg.Servers)
	}
	if err == nil && !founded {
		return fmt.Errorf("stream.replicas: %w, but %d on %d servers: the loss of %d could stop the fleet; write %d on each",
			ErrFewCopies, cfg.Replicas, cfg.Servers, cfg.Replicas/2+1, cfg.Servers)
	}
	return err
}

// ServerID returns the identity that a server of that name has in its cluster: a hash. After a restart the others know
// no name of a server that they have not met yet.
func ServerID(name string) string {
	const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	sum := sha256.Sum256([]byte(name))
	id := sum[:8]
	for i, b := range id {
		id[i] = digits[int(b)%len(digits)]
	}
	return string(id)
}

// CopyCommand returns the shell command that gives each stream of a fleet at feature level 1 so many copies, over a
// server's url.
func CopyCommand(url, prefix string, copies int) string {
	var names []string
	for _, s := range settingsAt(prefix, level.Base) {
		names = append(names, s.name)
	}
	return copyCommand(url, names, copies)
}

// CopyCommand is like the function of that name, for the streams that this fleet has, including that of its files.
func (j *JetStream) CopyCommand(ctx context.Context, url string, copies int) string {
	var names []string
	for _, s := range allSettings(j.subjects.Prefix()) {
		names = append(names, s.name)
	}
	names = append(names, "OBJ_"+j.subjects.StreamName("FILES"))
	if js, err := jetstream.New(j.conn.nc); err == nil {
		names = slices.DeleteFunc(names, func(name string) bool {
			_, err := js.Stream(ctx, name)
			return errors.Is(err, jetstream.ErrStreamNotFound) // if in doubt, name it
		})
	}
	return copyCommand(url, names, copies)
}

func copyCommand(url string, names []string, copies int) string {
	return fmt.Sprintf("for s in %s; do nats --server %s --user %s --password SECRET stream edit $s --replicas %d --force; done",
		strings.Join(names, " "), url, NodeUser, copies)
}
