package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go/jetstream"
)

// preflight checks the server and the account before any stream is created, so
// that a server which cannot host a fleet is left untouched. A fleet that
// exists is only refused a server without atomic batches: it ran on the others.
func (j *JetStream) preflight(ctx context.Context, js jetstream.JetStream, all []settings, replicas int) error {
	version := j.conn.nc.ConnectedServerVersion()
	tooOld := fmt.Errorf("the NATS server has version %s, and 2.15 or newer is needed; upgrade it", version)
	if versionBelow(version, 2, 12) {
		return tooOld
	}
	var account *jetstream.AccountInfo
	err := j.retry(ctx, all[0].name, func(ctx context.Context) error {
		_, err := js.Stream(ctx, all[0].name)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			account, err = js.AccountInfo(ctx)
		}
		return err
	})
	if err != nil && !j.conn.forbidden() { // opening the streams explains missing permissions
		return err
	}
	if account == nil {
		return nil
	}
	var problems []error
	if versionBelow(version, 2, 15) {
		problems = append(problems, tooOld)
	}
	if limit := j.conn.nc.MaxPayload(); limit < MaxMessage {
		problems = append(problems, fmt.Errorf("the NATS server's max_payload is %d bytes; raise it to 1MB or more", limit))
	}
	limits := account.Limits
	if tier, ok := account.Tiers[fmt.Sprint("R", replicas)]; ok {
		limits = tier.Limits
	}
	if limits.MaxConsumers > 0 && limits.MaxConsumers < MaxConsumers {
		problems = append(problems, fmt.Errorf("the NATS account's max_consumers is %d; raise it to %d, or remove it", limits.MaxConsumers, MaxConsumers))
	}
	if limits.MaxStreams > 0 && limits.MaxStreams < len(all) {
		problems = append(problems, fmt.Errorf("the NATS account's max_streams is %d; allow %d for each fleet, or remove it", limits.MaxStreams, len(all)))
	}
	if limits.MaxBytesRequired {
		problems = append(problems, errors.New("the NATS account has max_bytes_required, but a size limit would discard events; turn it off, and limit the account with max_file"))
	}
	return errors.Join(problems...)
}

// versionBelow reports false for a version that it cannot parse.
func versionBelow(version string, major, minor int) bool {
	have := make([]int, 2)
	_, err := fmt.Sscanf(version, "%d.%d", &have[0], &have[1])
	return err == nil && slices.Compare(have, []int{major, minor}) < 0
}
