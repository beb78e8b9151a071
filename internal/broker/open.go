package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of opening a store.
const (
	// openFor bounds it: a cluster that has just booted elects leaders first, and
	// a new replicated stream can time out until its peers are usable.
	openFor   = 45 * time.Second
	openRetry = 200 * time.Millisecond
)

// JetStream is the real Store.
type JetStream struct {
	conn     *Conn
	subjects events.Subjects
	streams  map[events.Stream]*jsStream
	timeout  time.Duration
	ttl      time.Duration
	replicas int     // when the store was opened; see Replicas
	known    *floors // shared with the stores from Over
	guard    restoreGuard
	// clustered is whether several servers carry the log, or could: an operator may copy it to them at any time.
	clustered bool
	// stayRemote keeps readers from seeking a local consumer, for tests of the others.
	stayRemote bool
}

var _ Store = (*JetStream)(nil)

// Open creates the streams of a fleet, or verifies those that exist: with other
// settings they are a *MismatchError, and neither used nor changed. It owns conn
// from then on, also when it fails.
//
// The lease TTL is in FLEET's metadata: the node that creates the fleet chooses it,
// and all others adopt it, see LeaseTTL (L7).
func Open(ctx context.Context, conn *Conn, cfg Config) (*JetStream, error) {
	j, err := newJetStream(conn, cfg)
	if err == nil {
		err = j.open(ctx, cfg)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	j.hearElections()
	j.repeatPurges(ctx)
	return j, nil
}

func newJetStream(conn *Conn, cfg Config) (*JetStream, error) {
	subjects, err := cfg.validate()
	j := &JetStream{conn: conn, subjects: subjects, streams: map[events.Stream]*jsStream{}, timeout: cfg.Timeout, replicas: cfg.Replicas}
	j.known = new(floors)
	if j.timeout <= 0 {
		j.timeout = DefaultTimeout
	}
	return j, err
}

func (j *JetStream) open(ctx context.Context, cfg Config) error {
	ctx, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()
	js, err := jetstream.New(j.conn.nc)
	if err != nil {
		return fmt.Errorf("open the broker's streams: %w", err)
	}
	all := allSettings(cfg.Prefix)
	if err := j.preflight(ctx, js, all, cfg.Replicas); err != nil {
		return err
	}
	if err := j.checkRestored(ctx, js, all[0].name, cfg); err != nil {
		return err
	}
	if err := j.mayFound(ctx, js, all[0].name, cfg); err != nil {
		return err
	}
	cfg.Replicas = j.replicas

	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, s := range all {
		j.streams[s.stream] = &jsStream{settings: s, js: j, queue: newQueue(cfg.Replicas)}
		if s.level() == level.Base { // CreateStreams opens the others
			wg.Go(func() { errs[i] = j.openStream(ctx, js, s, cfg) })
		}
	}
	wg.Wait()
	for _, err := range errs { // the same for each stream
		if api := (*jetstream.APIError)(nil); errors.As(err, &api) && api.ErrorCode == codeNoCluster {
			return fmt.Errorf("the broker is a single server and cannot keep %d copies of the log: set stream.replicas to 1, or name the servers of a cluster: %w", cfg.Replicas, err)
		}
	}
	if err := errors.Join(errs...); err == nil || !j.conn.forbidden() {
		return err
	}
	return fmt.Errorf("the broker does not let this user reach the fleet's streams: %w; for a node's own listener write nats://node:SECRET@host:port into stream.urls, with the secret of its cluster", j.conn.nc.LastError())
}

// Over returns the same streams over conn, which it owns: for reads so large that the
// broker may cut their connection, or that other requests should not wait for.
func (j *JetStream) Over(conn *Conn) *JetStream {
	o := &JetStream{conn: conn, subjects: j.subjects, streams: map[events.Stream]*jsStream{}, timeout: j.timeout, ttl: j.ttl, replicas: j.replicas, clustered: j.clustered}
	o.known = j.known
	o.guard.opened, o.guard.parent = j.guard.opened, &j.guard
	for st, s := range j.streams {
		o.streams[st] = &jsStream{settings: s.settings, js: o, queue: s.queue}
	}
	o.hearElections()
	return o
}

// openStream creates or verifies one stream, trying while that may help.
func (j *JetStream) openStream(ctx context.Context, js jetstream.JetStream, s settings, cfg Config) error {
	metadata := map[string]string{metaFormat: format}
	if s.stream == events.StreamFleet {
		metadata[metaTTL] = strconv.FormatInt(cfg.LeaseTTL.Milliseconds(), 10)
	}
	want := s.config(cfg.Replicas, metadata)
	return j.retry(ctx, s.described(), func(ctx context.Context) error { return j.ensure(ctx, js, s, want) })
}

// retry repeats what opens a stream while that may help.
func (j *JetStream) retry(ctx context.Context, name string, try func(context.Context) error) error {
	for {
		bounded, cancel := context.WithTimeout(ctx, j.timeout)
		err := try(bounded)
		cancel()
		if err == nil {
			return nil
		}
		if !passing(err) || j.conn.forbidden() {
			return fmt.Errorf("open stream %s: %w", name, err)
		}
		if !retry.Sleep(ctx, openRetry) {
			return fmt.Errorf("open stream %s: %w: %w", name, context.Cause(ctx), err)
		}
	}
}

// ensure creates one stream or verifies it, then waits for its leader.
func (j *JetStream) ensure(ctx context.Context, js jetstream.JetStream, s settings, want jetstream.StreamConfig) error {
	have, err := js.Stream(ctx, want.Name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		// Another node may be creating it: with the same settings that is no error,
		// with another TTL it is, and the next round reads what was created.
		have, err = js.CreateStream(ctx, want)
	}
	if err != nil {
		return err
	}
	if err := mismatch(have.CachedInfo().Config, want); err != nil {
		return err
	}
	if s.stream == events.StreamFleet {
		if j.ttl, err = metadataTTL(have.CachedInfo().Config.Metadata); err != nil {
			return err
		}
	}
	info, err := (&jsStream{settings: s, js: j}).info(ctx, struct{}{})
	if err == nil && s.stream == events.StreamFleet {
		j.clustered = info.Cluster != nil && info.Cluster.Name != ""
	}
	return err
}

// passing says whether an error of opening may go away by itself.
func passing(err error) bool {
	if api := (*jetstream.APIError)(nil); errors.As(err, &api) {
		switch int(api.ErrorCode) {
		case codeNotAvailable, codeNotLeader, codeNoPeers, codeInsufficient, codeStreamNameInUse, codeStreamNotFound:
			return true
		}
		return false
	}
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, events.ErrUnavailable) ||
		errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrJetStreamNotEnabled) ||
		errors.Is(err, nats.ErrReconnectBufExceeded) || errors.Is(err, nats.ErrDisconnected)
}

// Stream implements Store.
func (j *JetStream) Stream(st events.Stream) Stream {
	s, ok := j.streams[st]
	if !ok {
		panic(fmt.Sprintf("broker: no stream %q", st))
	}
	return s.sure()
}

// sure returns the stream as its callers may use it. An object store has no markers, and its objects never change.
func (s *jsStream) sure() Stream {
	if !s.js.clustered || s.stream == "" {
		return s
	}
	return newSureStream(s.js, s, s.settings)
}

func (j *JetStream) floors() *floors { return j.known }

// LeaseTTL implements Store.
func (j *JetStream) LeaseTTL() time.Duration { return j.ttl }

// Subjects implements Store.
func (j *JetStream) Subjects() events.Subjects { return j.subjects }

// Connected says whether the store is connected to the broker at this moment.
func (j *JetStream) Connected() bool { return j.conn.Connected() }

// Close implements Store.
func (j *JetStream) Close() error {
	j.conn.Close()
	return nil
}

// Subscribe implements Store.
func (j *JetStream) Subscribe(ctx context.Context, subject string, fn func(events.Wake)) (func(), error) {
	stop, err := j.conn.wakes.subscribe(j.conn.nc, subject, fn)
	if err != nil {
		return nil, err
	}
	ctx, cancel := j.conn.bound(ctx, j.patience(ctx))
	defer cancel()
	if err := j.conn.nc.FlushWithContext(ctx); err != nil {
		stop()
		return nil, fmt.Errorf("subscribe to %s: %w", subject, askError(err))
	}
	return stop, nil
}

// api is the prefix of JetStream's request subjects.
const api = "$JS.API."

// ask sends one request of JetStream's API and decodes the answer.
func (j *JetStream) ask(ctx context.Context, subject string, request, answer any) error {
	return j.askWith(ctx, j.conn.nc.RequestWithContext, subject, request, answer)
}

// patience is how long a request waits for its answer.
func (j *JetStream) patience(ctx context.Context) time.Duration {
	if retry.IsPatient(ctx) {
		return 4 * j.timeout
	}
	return j.timeout
}

// A requester sends a request and returns its answer.
type requester func(ctx context.Context, subject string, body []byte) (*nats.Msg, error)

func (j *JetStream) askWith(ctx context.Context, send requester, subject string, request, answer any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return fmt.Errorf("ask the broker: %w", err)
	}
	ctx, cancel := j.conn.bound(ctx, j.patience(ctx))
	defer cancel()
	msg, err := send(ctx, api+subject, body)
	if err != nil {
		return askError(err)
	}
	var failed struct {
		Error *apiError `json:"error"`
	}
	if bytes.Contains(msg.Data, []byte(`"error"`)) {
		err = json.Unmarshal(msg.Data, &failed)
	}
	if err := errors.Join(err, json.Unmarshal(msg.Data, answer)); err != nil {
		return fmt.Errorf("%w: its answer cannot be read: %w", events.ErrUnavailable, err)
	}
	if failed.Error != nil {
		if failed.Error.ErrCode == codeStreamNotFound && strings.HasSuffix(subject, "_"+string(events.StreamTurns)) {
			// Of other streams, an empty one is no remedy.
			return fmt.Errorf("%w; if the stream TURNS was deleted, restart one node, which creates it empty", readError(failed.Error))
		}
		return readError(failed.Error)
	}
	return nil
}
