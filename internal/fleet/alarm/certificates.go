package alarm

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// repeatAfter is well below movedAfter, or a good certificate on another node would end the alarm. Each repetition is a
// write of the shared state, and all nodes may have this alarm for weeks.
const repeatAfter = movedAfter / 5

// WatchCertificates reports this node's certificates that expire soon, until ctx ends.
func (b *Board) WatchCertificates(ctx context.Context, inUse func() []certs.Expiry) error {
	logged := map[string]time.Time{} // by key

	for running := true; running; running = retry.Sleep(ctx, probeEvery) {
		now := time.Now()
		statuses := map[string]string{}
		for _, e := range certs.Due(inUse(), now) {
			statuses[e.Key] = e.Text(now) + "; " + e.Advice()
			if now.Sub(logged[e.Key]) >= 24*time.Hour {
				logged[e.Key] = now
				b.Log.Warn("certificate_expires", "setting", e.Key, "file", e.File, "why", "it "+e.Text(now), "do", e.Advice())
			}
		}

		// Keys that are not in use are reported too, since they may have had an alarm before a restart.
		for _, key := range certs.Keys {
			if !b.showsLately(Key{Kind: health.Certificate, Node: b.Node, Name: key}, statuses[key]) {
				b.Report(health.Use{Kind: health.Certificate, Name: key, Status: statuses[key], Certain: true})
			}
		}
	}

	return nil
}

// showsLately reports whether an alarm has that status, and needs no repetition yet.
func (b *Board) showsLately(k Key, status string) bool {
	alarms, _ := b.Recent()

	return slices.ContainsFunc(alarms, func(a Alarm) bool { return a.Key == k && a.Status == status && time.Since(a.Last) < repeatAfter })
}
