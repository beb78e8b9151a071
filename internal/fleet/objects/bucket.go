package objects

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// stallLimit is how long a download or a listing may yield nothing. The transport only limits the wait for headers.
const stallLimit = 2 * time.Minute

var errStalled = errors.New("the S3 server stopped answering")

// bucket is a store under a prefix of an S3 bucket.
//
// Object lock protects versions, and still lets a writer cover them with newer ones or with delete markers.
// So an object here is the oldest version of its key, whatever covers it.
type bucket struct {
	client *minio.Client
	name   string
	prefix string // empty, or ends in a slash
}

func newBucket(at Location, s3 S3) (Store, error) {
	client, err := s3.client()
	if err != nil {
		return nil, err
	}
	return &bucket{client: client, name: at.Bucket, prefix: at.resolved()}, nil
}

// describe adds the operation to err, which may be nil.
func (b *bucket) describe(verb, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s s3://%s/%s%s: %w", verb, b.name, b.prefix, name, err)
}

func (b *bucket) Create(ctx context.Context, name string, content io.Reader) error {
	// The server's condition overlooks an object under a delete marker. The probe is to test that condition alone.
	if name != probeName {
		_, err := b.oldest(ctx, name)
		if err == nil {
			err = ErrExists
		}
		if !errors.Is(err, ErrNotFound) {
			return b.describe("create", name, err)
		}
	}

	err := b.put(ctx, b.prefix+name, strictReader{content})
	if minio.ToErrorResponse(err).StatusCode == http.StatusPreconditionFailed {
		err = ErrExists
	}

	return b.describe("create", name, err)
}

func (b *bucket) put(ctx context.Context, key string, content io.Reader) error {
	head, err := io.ReadAll(io.LimitReader(content, AtomicSize+1))
	if err != nil {
		return err
	}

	// Buckets with object lock require the checksum.
	options := minio.PutObjectOptions{SendContentMd5: true}
	if len(head) > AtomicSize {
		// One part is in memory at a time. S3 allows 10,000 of them, which is 312 GiB.
		options.PartSize = AtomicSize
		_, err = b.client.PutObject(ctx, b.name, key, io.MultiReader(bytes.NewReader(head), content), -1, options)
		return err
	}

	// minio-go drops the condition from an upload in parts.
	options.DisableMultipart = true
	options.SetMatchETagExcept("*")
	_, err = b.client.PutObject(ctx, b.name, key, bytes.NewReader(head), int64(len(head)), options)

	return err
}

// strictReader wraps errors, because minio-go takes a bare io.ErrUnexpectedEOF for a short part and goes on.
type strictReader struct{ io.Reader }

func (r strictReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("read the content: %w", err)
	}
	return n, err
}

func (b *bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	version, err := b.oldest(ctx, name)
	if err != nil {
		return nil, b.describe("read", name, err)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	body, _, _, err := minio.Core{Client: b.client}.GetObject(ctx, b.name, version.Key, minio.GetObjectOptions{VersionID: version.VersionID})
	if err != nil {
		cancel(nil)
		return nil, b.describe("read", name, err)
	}

	return download{body: body, cancel: cancel}, nil
}

// download is an object's body, whose reads fail after stallLimit.
type download struct {
	body   io.ReadCloser
	cancel context.CancelCauseFunc
}

func (d download) Read(p []byte) (int, error) {
	stalled := time.AfterFunc(stallLimit, func() { d.cancel(errStalled) })
	defer stalled.Stop()
	return d.body.Read(p)
}

func (d download) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}

func (b *bucket) List(ctx context.Context, prefix string) ([]Object, error) {
	found := map[string]Object{}
	err := b.walk(ctx, prefix, func(version minio.ObjectInfo) {
		name := strings.TrimPrefix(version.Key, b.prefix)
		isFolder := name == "" || strings.HasSuffix(name, "/") // as consoles make them
		if !version.IsDeleteMarker && !isFolder && name != probeName {
			found[name] = Object{Name: name, Size: version.Size}
		}
	})
	if err != nil {
		return nil, b.describe("list", prefix, err)
	}
	return slices.SortedFunc(maps.Values(found), byName), nil
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	versions, err := b.versions(ctx, name)
	for _, version := range versions {
		if err == nil {
			err = b.client.RemoveObject(ctx, b.name, version.Key, minio.RemoveObjectOptions{VersionID: version.VersionID})
		}
	}
	return b.describe("delete", name, err)
}

// oldest returns an object's first version, or ErrNotFound.
func (b *bucket) oldest(ctx context.Context, name string) (minio.ObjectInfo, error) {
	versions, err := b.versions(ctx, name)
	if err != nil {
		return minio.ObjectInfo{}, err
	}
	for _, version := range slices.Backward(versions) {
		if !version.IsDeleteMarker {
			return version, nil
		}
	}
	return minio.ObjectInfo{}, ErrNotFound
}

// versions returns an object's versions and delete markers, newest first.
func (b *bucket) versions(ctx context.Context, name string) ([]minio.ObjectInfo, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	var found []minio.ObjectInfo
	err := b.walk(ctx, name, func(version minio.ObjectInfo) {
		if version.Key == b.prefix+name {
			found = append(found, version)
		}
	})
	return found, err
}

// walk visits the versions under prefix, each key's newest first. Servers that know no versions have one for each key.
func (b *bucket) walk(ctx context.Context, prefix string, visit func(minio.ObjectInfo)) error {
	options := minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true, WithVersions: true}
	err := b.listing(ctx, options, visit)
	if minio.ToErrorResponse(err).StatusCode == http.StatusNotImplemented {
		options.WithVersions = false
		return b.listing(ctx, options, visit)
	}
	return err
}

func (b *bucket) listing(ctx context.Context, options minio.ListObjectsOptions, visit func(minio.ObjectInfo)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallLimit, func() { cancel(errStalled) })
	defer stalled.Stop()

	for version := range b.client.ListObjectsIter(ctx, b.name, options) {
		if version.Err != nil {
			return cmp.Or(context.Cause(ctx), version.Err)
		}
		stalled.Reset(stallLimit)
		visit(version)
	}

	// minio-go ends a cancelled listing as if it were complete.
	return context.Cause(ctx)
}
