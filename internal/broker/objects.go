package broker

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Objects holds the bytes of the estate's files. An object is written once, under a fresh name.
type Objects interface {
	// Create creates the bucket, unless it exists. Put does so too, but NATS places no new stream on a server that it has
	// not heard from, so the first upload would be too late if a server is absent then.
	Create(ctx context.Context) error
	// HasRoom reports whether the server in this process can store that many more bytes, and still take mail and
	// leases. It reports true without such a server: then the write will tell.
	HasRoom(size int) bool
	Put(ctx context.Context, name string, data []byte) error
	// Get fails with events.ErrNotFound if the object or a part of it is gone.
	Get(ctx context.Context, name string) ([]byte, error)
	// List returns all objects and unfinished uploads.
	List(ctx context.Context) ([]StoredObject, error)
	// Remove deletes what List returned, and leaves no marker.
	Remove(ctx context.Context, o StoredObject) error
	// Size returns the bytes that all objects take.
	Size(ctx context.Context) (uint64, error)
}

// StoredObject is an object or an unfinished upload.
type StoredObject struct {
	Name   string // "" for an unfinished upload
	Upload string // unique
	Age    time.Duration
	Whole  bool // it has all its chunks
}

// ObjectsOf returns the objects of the store's fleet, over the store's connection.
func ObjectsOf(store Store) Objects { return store.objects() }

// jsObjects is a NATS object store. Reads go to the stream's leader, because nats.go asks
// any replica, where a new object looks lost, and waits for missing chunks until its deadline.
type jsObjects struct {
	bucket string
	stream *jsStream
}

func (j *JetStream) objects() Objects { return j.bucket() }

func (j *JetStream) bucket() jsObjects {
	bucket := j.subjects.StreamName("FILES")
	return jsObjects{bucket, &jsStream{js: j, settings: settings{name: "OBJ_" + bucket, prefix: "$O", token: bucket}}}
}

// FilesStreamName returns the broker's name for the stream that holds the objects.
func (j *JetStream) FilesStreamName() string { return j.bucket().stream.name }

func (o jsObjects) chunks(upload string) string { return "$O." + o.bucket + ".C." + upload }

func (o jsObjects) meta(name string) string {
	return "$O." + o.bucket + ".M." + base64.URLEncoding.EncodeToString([]byte(name))
}

// absent reports whether a read failed because there is no bucket.
func (o jsObjects) absent(ctx context.Context, readErr error) bool {
	if readErr == nil {
		return false
	}
	js, err := jetstream.New(o.stream.js.conn.nc)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, o.stream.js.timeout)
		defer cancel()
		_, err = js.Stream(ctx, o.stream.name)
	}
	return errors.Is(err, jetstream.ErrStreamNotFound)
}

// state describes the bucket. found is false if there is none.
func (o jsObjects) state(ctx context.Context) (info StreamInfo, found bool, err error) {
	if info, err = o.stream.Info(ctx); o.absent(ctx, err) {
		return StreamInfo{}, false, nil
	}
	if err != nil { // it may have been created between the two questions
		info, err = o.stream.Info(ctx)
	}
	return info, err == nil, err
}

func (o jsObjects) describe(ctx context.Context, subject string) (info jetstream.ObjectInfo, err error) {
	m, err := o.stream.Last(ctx, subject)
	if err == nil {
		err = json.Unmarshal(m.Data, &info)
	}
	info.ModTime = m.At
	return info, err
}

func (o jsObjects) Get(ctx context.Context, name string) ([]byte, error) {
	info, err := o.describe(ctx, o.meta(name))
	if info.Deleted || o.absent(ctx, err) {
		return nil, events.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	var data []byte
	var chunk events.Message
	for range info.Chunks {
		if chunk, err = o.stream.Next(ctx, o.chunks(info.NUID), chunk.Seq+1); err != nil {
			return nil, err
		}
		data = append(data, chunk.Data...)
	}
	return data, nil
}

func (o jsObjects) List(ctx context.Context) (all []StoredObject, err error) {
	state, found, err := o.state(ctx)
	if !found {
		return nil, err
	}
	chunks, err := o.stream.Subjects(ctx, o.chunks("*"))
	if err != nil {
		return nil, err
	}
	// By position, because a paged list of subjects can skip one, and its chunks would then look abandoned.
	for m, err := range follow.Walk(ctx, o.stream.Next, o.meta("")+"*", 1, follow.End) {
		var info jetstream.ObjectInfo
		if err == nil {
			err = json.Unmarshal(m.Data, &info)
		}
		if err != nil {
			return nil, fmt.Errorf("list bucket %s: %w", o.bucket, err)
		}
		all = append(all, StoredObject{info.Name, info.NUID, state.Now.Sub(m.At), !info.Deleted && chunks[o.chunks(info.NUID)] == uint64(info.Chunks)})
		delete(chunks, o.chunks(info.NUID))
	}
	for subject := range chunks {
		switch m, err := o.stream.Last(ctx, subject); {
		case err == nil:
			all = append(all, StoredObject{Upload: strings.TrimPrefix(subject, o.chunks("")), Age: state.Now.Sub(m.At)})
		case !errors.Is(err, events.ErrNotFound):
			return nil, err
		}
	}
	return all, nil
}

func (o jsObjects) Remove(ctx context.Context, object StoredObject) error {
	if strings.ContainsAny(object.Upload, "*>") {
		return refuse("%q is not the id of an upload", object.Upload)
	}
	state, err := o.stream.Info(ctx)
	if err == nil && object.Upload != "" {
		err = o.stream.Purge(ctx, o.chunks(object.Upload), state.Last+1)
	}
	if err == nil && object.Name != "" {
		err = o.stream.Purge(ctx, o.meta(object.Name), state.Last+1)
	}
	return err
}

func (o jsObjects) Size(ctx context.Context) (uint64, error) {
	state, _, err := o.state(ctx)
	return state.Bytes, err
}
