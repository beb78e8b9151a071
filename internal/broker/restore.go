package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// restoreFor bounds each wait for other servers: people start them by hand, and replicas copy whole streams.
	restoreFor = 30 * time.Minute
	// catchUpBegins is when a leader knows of a replica that is copying: the first request for a restored stream can
	// come too early, and is repeated after 5 s.
	catchUpBegins = 6 * time.Second
	// joinFor bounds how long a server waits for another one's restore.
	joinFor = 24 * time.Hour
)

// Restorer fills a broker with the streams of a backup. One server calls Begin, Load for each stream with FLEET
// first, and Commit; the other servers of an embedded cluster call Join. Nodes refuse the log until Commit.
//
// The Store works on the streams that are loaded.
type Restorer struct {
	Store
	j     *JetStream
	js    jetstream.JetStream
	peers *restorePeers
}

// NewRestorer returns a Restorer on conn, which it owns.
func NewRestorer(conn *Conn, cfg Config) (_ *Restorer, err error) {
	r := &Restorer{}
	if r.j, err = newJetStream(conn, cfg); err == nil {
		r.js, err = jetstream.New(conn.nc)
	}
	if err == nil {
		r.peers, err = meetPeers(conn, cfg)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	r.Store, r.j.ttl = r.j, cfg.LeaseTTL
	for _, s := range allSettings(cfg.Prefix) {
		r.j.streams[s.stream] = &jsStream{settings: s, js: r.j, queue: newQueue(cfg.Replicas)}
	}
	return r, nil
}

func (r *Restorer) fleetName() string { return r.j.subjects.StreamName(events.StreamFleet) }

// existing lists the fleet's streams that the broker has, FLEET first. It asks the cluster's leader, which also
// knows those that have no leader of their own.
func (r *Restorer) existing(ctx context.Context) (names []string, err error) {
	ours := append(allSettings(r.j.subjects.Prefix()), r.j.bucket().stream.settings)
	err = r.j.retry(ctx, r.fleetName(), func(ctx context.Context) error {
		all, list := map[string]bool{}, r.js.StreamNames(ctx)
		for name := range list.Name() {
			all[name] = true
		}
		names = nil
		for _, s := range ours {
			if all[s.name] {
				names = append(names, s.name)
			}
		}
		return list.Err()
	})
	return names, err
}

// fleetConfig returns FLEET's configuration, or the zero value if there is no such stream.
func (r *Restorer) fleetConfig(ctx context.Context) (cfg jetstream.StreamConfig, err error) {
	err = r.j.retry(ctx, r.fleetName(), func(ctx context.Context) error {
		have, err := r.js.Stream(ctx, r.fleetName())
		if err == nil {
			cfg = have.CachedInfo().Config
		} else if !errors.Is(err, jetstream.ErrStreamNotFound) {
			return err
		}
		return nil
	})
	return cfg, err
}

func (r *Restorer) notEmpty(stream string) error {
	if r.peers.servers > 0 {
		return errcode.New(errcode.NotEmpty, "the cluster still has the stream %s; stop the nodes of all servers, move their data directories aside, and run the restore again. "+
			"Until then, do not start the nodes of the emptied servers", stream)
	}
	return errcode.New(errcode.NotEmpty, "the broker already has the stream %s; restore only onto servers without this fleet's streams", stream)
}

// Begin waits for all servers and removes what an unfinished restore left. It refuses any other log with NOT_EMPTY.
func (r *Restorer) Begin(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, restoreFor, errPeersMissing)
	defer cancel()
	fleet, err := r.fleetConfig(ctx)
	if err != nil {
		return err
	}
	names, err := r.existing(ctx)
	if err != nil {
		return err
	}
	// A FLEET whose upload was interrupted may be listed although no server has it.
	interrupted := fleet.Name == "" && slices.Equal(names, []string{r.fleetName()})
	if len(names) > 0 && !Restoring(fleet.Metadata) && !interrupted {
		return r.notEmpty(names[0])
	}
	if err := r.peers.await(ctx, peerPresent); err != nil {
		return err
	}
	for _, name := range slices.Backward(names) { // FLEET last, because it marks the others as unfinished
		if err := r.j.retry(ctx, name, func(ctx context.Context) error {
			if err := r.js.DeleteStream(ctx, name); !errors.Is(err, jetstream.ErrStreamNotFound) {
				return err
			}
			return nil
		}); err != nil {
			return err
		}
	}
	if len(names) > 0 {
		// A server removes the directory of its last stream in the background, and fails to create a stream meanwhile.
		// That shows only after the upload, which cannot be repeated.
		retry.Sleep(ctx, openRetry)
	}
	return r.j.preflight(ctx, r.js, allSettings(r.j.subjects.Prefix()), r.j.replicas)
}

// Commit proves that every replica has every stream, and then opens the log to nodes.
func (r *Restorer) Commit(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, restoreFor)
	defer cancel()
	names, err := r.existing(ctx)
	if err != nil {
		return err
	}
	g, checking := errgroup.WithContext(ctx)
	for _, name := range names {
		g.Go(func() error { return r.checkReplicas(checking, name) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	fleet, err := r.fleetConfig(ctx)
	if err != nil {
		return err
	}
	if id := fleet.Metadata[metaRestoreID]; id == "" || id != r.j.guard.opened.ID {
		return errors.New("another restore has replaced this one; give --file to one server, and --join to the others")
	}
	fleet.Metadata[metaFormat] = formatRestored
	if err := r.update(ctx, fleet); err != nil {
		return err
	}
	r.peers.leave(ctx)
	return nil
}

// update replaces a stream's configuration.
func (r *Restorer) update(ctx context.Context, cfg jetstream.StreamConfig) error {
	return r.j.retry(ctx, cfg.Name, func(ctx context.Context) error {
		_, err := r.js.UpdateStream(ctx, cfg)
		return err
	})
}

// checkReplicas has each replica lead once and compares its last sequence. A replica reports itself as current
// while it is still empty.
func (r *Restorer) checkReplicas(ctx context.Context, name string) error {
	info, err := r.ledInfo(ctx, name)
	if err != nil || r.j.replicas <= 1 {
		return err
	}
	last, checked := info.State.LastSeq, map[string]bool{info.Cluster.Leader: true}
	for pause := catchUpBegins; len(checked) < r.j.replicas; {
		if !retry.Sleep(ctx, pause) {
			return fmt.Errorf("only %d of %d servers have all of %s: %w", len(checked), r.j.replicas, name, context.Cause(ctx))
		}
		if info, err = r.passLead(ctx, name, checked); err != nil {
			return err
		}
		leader := info.Cluster.Leader
		if info.State.LastSeq != last {
			return fmt.Errorf("server %s has %s up to sequence %d instead of %d", leader, name, info.State.LastSeq, last)
		}
		if pause = catchUpBegins; !checked[leader] {
			checked[leader], pause = true, openRetry
		}
	}
	return nil
}

// passLead asks a replica that is not checked yet to lead, unless one is still copying, which needs a leader.
// It describes the stream afterwards.
func (r *Restorer) passLead(ctx context.Context, name string, checked map[string]bool) (*jetstream.StreamInfo, error) {
	info, err := r.ledInfo(ctx, name)
	if err != nil {
		return nil, err
	}
	peers := info.Cluster.Replicas
	next := slices.IndexFunc(peers, func(p *jetstream.PeerInfo) bool { return !checked[p.Name] })
	if next < 0 || slices.ContainsFunc(peers, func(p *jetstream.PeerInfo) bool { return !p.Current }) {
		return info, nil
	}
	_ = r.j.StepDown(ctx, name, peers[next].Name) // the next answer shows what it did
	retry.Sleep(ctx, openRetry)
	return r.ledInfo(ctx, name)
}

// ledInfo describes a stream once it has a leader.
func (r *Restorer) ledInfo(ctx context.Context, name string) (info *jetstream.StreamInfo, err error) {
	err = r.j.retry(ctx, name, func(ctx context.Context) error {
		have, err := r.js.Stream(ctx, name)
		if err != nil {
			return err
		}
		if info = have.CachedInfo(); r.j.replicas > 1 && (info.Cluster == nil || info.Cluster.Leader == "") {
			return fmt.Errorf("%w: it has no leader", events.ErrUnavailable)
		}
		return nil
	})
	return info, err
}

// Join waits until another server has committed a restore.
func (r *Restorer) Join(ctx context.Context) (Restoration, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, joinFor, fmt.Errorf("no server finished a restore within %v", joinFor))
	defer cancel()
	for {
		fleet, _ := r.fleetConfig(ctx) // the other server reports what fails, and may begin again
		switch fleet.Metadata[metaFormat] {
		case formatRestored:
			r.peers.leave(ctx)
			return readRestoration(fleet.Metadata)
		case format:
			return Restoration{}, r.notEmpty(fleet.Name)
		}
		if !retry.Sleep(ctx, openRetry) {
			return Restoration{}, context.Cause(ctx)
		}
	}
}
