package broker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/nats-io/nuid"
	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	chunkSize = 128 << 10 // as in nats.go
	// uploadStep bounds the wait for the bucket, and for each chunk. It outlasts an election.
	uploadStep = 10 * time.Second
)

func (o jsObjects) Create(ctx context.Context) error {
	j := o.stream.js
	js, err := jetstream.New(j.conn.nc)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, uploadStep)
	defer cancel()
	var unplaced *jetstream.APIError // the last try may only have run out of time
	err = j.retry(ctx, o.stream.name, func(ctx context.Context) error {
		_, err := js.Stream(ctx, o.stream.name)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			err = o.createNew(ctx, js)
		}
		if api, ok := errors.AsType[*jetstream.APIError](err); ok && api.ErrorCode == codeNoPeers {
			unplaced = api
		}
		if err == nil { // it has a leader a moment later
			unplaced = nil
			_, err = o.stream.Info(ctx)
		}
		return err
	})
	switch {
	case err == nil:
		return nil
	case unplaced != nil:
		return fmt.Errorf("%w: the bucket for files does not exist yet, and creating it needs all servers, each with room (%s); start the absent server, see `tenure server ls`",
			events.ErrUnavailable, unplaced.Description)
	}
	return fmt.Errorf("%w: the bucket for files: %w", events.ErrUnavailable, err)
}

func (o jsObjects) createNew(ctx context.Context, js jetstream.JetStream) error {
	replicas, err := o.stream.js.Replicas(ctx)
	if err != nil {
		return err
	}
	_, err = js.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{Bucket: o.bucket, Replicas: replicas})

	return err
}

// Put writes an object as nats.go does, but waits for each chunk: nats.go waits until its caller's deadline for
// answers that a server with a full disk never sends.
func (o jsObjects) Put(ctx context.Context, name string, data []byte) error {
	j := o.stream.js
	if err := j.conn.local.CheckRoom(len(data), j.replicas); err != nil {
		return err
	}
	if err := o.Create(ctx); err != nil {
		return err
	}
	digest := sha256.New()
	digest.Write(data)
	info := jetstream.ObjectInfo{
		ObjectMeta: jetstream.ObjectMeta{Name: name, Opts: &jetstream.ObjectMetaOptions{ChunkSize: chunkSize}},
		Bucket:     o.bucket, NUID: nuid.Next(), Size: uint64(len(data)), Digest: jetstream.GetObjectDigestValue(digest),
		Chunks: uint32((len(data) + chunkSize - 1) / chunkSize),
	}
	err := o.write(ctx, info, data)
	if err == nil {
		return nil
	}
	// The chunks may be what keeps mail from being stored. If this fails, the collector removes them.
	_ = o.Remove(ctx, StoredObject{Upload: info.NUID})
	switch {
	case errcode.Is(err, errcode.EstateFull):
		return err
	case j.conn.local.StoreStopped():
		return NoRoom("the broker cannot write to its disk; " + StoreStoppedDo)
	case errors.Is(err, errAccountFull):
		return NoRoom("the NATS account is full; raise its max_file and reload the server")
	case errors.Is(err, errLogFull), strings.Contains(err.Error(), unix.ENOSPC.Error()):
		return NoRoom(StoreStoppedDo)
	}
	//nolint:errorlint // no record names the object, so the outcome must not be found as unknown
	return fmt.Errorf("%w: the file was not stored in bucket %s (%v); try again, and check the servers' disks", events.ErrUnavailable, o.bucket, err)
}

// write stores the chunks, and then the description that makes them an object.
func (o jsObjects) write(ctx context.Context, info jetstream.ObjectInfo, data []byte) error {
	j := o.stream.js
	send := func(m *nats.Msg) error {
		ctx, cancel := context.WithTimeout(ctx, uploadStep)
		defer cancel()
		_, err := o.stream.request(ctx, m, nil)
		return err
	}
	left := len(data)
	for chunk := range slices.Chunk(data, chunkSize) {
		if err := j.conn.local.CheckDisk(left, j.replicas); err != nil { // other uploads take room meanwhile
			return err
		}
		if err := send(&nats.Msg{Subject: o.chunks(info.NUID), Data: chunk}); err != nil {
			return err
		}
		left -= len(chunk)
	}
	description, err := json.Marshal(info)
	if err != nil {
		return err
	}
	return send(&nats.Msg{Subject: o.meta(info.Name), Header: nats.Header{jetstream.MsgRollup: {jetstream.MsgRollupSubject}}, Data: description})
}

func (o jsObjects) HasRoom(size int) bool {
	j := o.stream.js
	return j.conn.local.CheckRoom(size, j.replicas) == nil
}

// NoRoom returns the refusal of a file for which the event log has no room.
func NoRoom(why string) error {
	return errcode.New(errcode.EstateFull, "the event log has no room for the file: %s", why)
}
