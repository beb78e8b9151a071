package objectstore

import (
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

	"github.com/seat-tenure/tenure/internal/lib/lazy"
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
	client, err := s3.client(nil)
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
	var ifAbsent minio.PutObjectOptions
	ifAbsent.SetMatchETagExcept("*")
	err := b.create(ctx, name, content, ifAbsent)
	if statusOf(err) == http.StatusNotImplemented {
		return fmt.Errorf("%w: %w", err, errNoCondition)
	}
	return err
}

func (b *bucket) CreateUnique(ctx context.Context, name string, content io.Reader) error {
	return b.create(ctx, name, content, minio.PutObjectOptions{})
}

func statusOf(err error) int {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response.StatusCode
}

func (b *bucket) create(ctx context.Context, name string, content io.Reader, condition minio.PutObjectOptions) error {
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

	err := b.put(ctx, b.prefix+name, content, condition)
	if statusOf(err) == http.StatusPreconditionFailed {
		err = ErrExists
	}

	return b.describe("create", name, err)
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
	_, err := b.walk(ctx, prefix, func(version minio.ObjectInfo) {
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
	versions, support, err := b.versions(ctx, name)
	if err == nil && len(versions) > 0 && support != listsVersions {
		err = b.checkUnversioned(ctx, support)
	}
	for _, version := range versions {
		if err == nil {
			err = b.client.RemoveObject(ctx, b.name, version.Key, minio.RemoveObjectOptions{VersionID: version.VersionID})
		}
	}
	return b.describe("delete", name, err)
}

// checkUnversioned returns an error if a deletion that names no version may leave one behind. Nothing would list that
// version again, and it may have the data of a customer who is erased later.
func (b *bucket) checkUnversioned(ctx context.Context, support versionSupport) error {
	versioning, err := b.client.GetBucketVersioning(ctx, b.name)
	switch {
	case err == nil && versioning.Enabled():
		return errors.New("the bucket would keep the object as an old version, which this server does not let Tenure list; turn off the bucket's versioning")
	case err == nil, statusOf(err) == http.StatusNotImplemented:
		return nil
	case support == lacksVersions && statusOf(err) == http.StatusForbidden:
		return nil // the server has said that it has none, and keys for objects alone may not read a bucket's settings
	}
	return fmt.Errorf("cannot tell whether the bucket would keep the object as an old version; "+
		"the credentials need the right to read its versioning, which is storage.buckets.get at Google: %w", err)
}

// oldest returns an object's first version, or ErrNotFound.
func (b *bucket) oldest(ctx context.Context, name string) (minio.ObjectInfo, error) {
	versions, _, err := b.versions(ctx, name)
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
func (b *bucket) versions(ctx context.Context, name string) ([]minio.ObjectInfo, versionSupport, error) {
	if err := checkName(name); err != nil {
		return nil, 0, err
	}
	var found []minio.ObjectInfo
	support, err := b.walk(ctx, name, func(version minio.ObjectInfo) {
		if version.Key == b.prefix+name {
			found = append(found, version)
		}
	})
	return found, support, err
}

// versionSupport is how a server answers the request for a listing of versions.
type versionSupport int

const (
	listsVersions versionSupport = iota
	lacksVersions                // it says that it does not implement them
	hidesVersions                // it answers in the format of a plain listing, as Google does, and may have versions
)

// plainFormat matches the error of minio-go, which has no type, at the first element that only a plain listing has.
var plainFormat = lazy.Regexp(`^unrecognized option:((Next)?(Generation)?Marker|KeyCount|Contents)$`)

// walk visits the versions under prefix, each key's newest first. Servers that list no versions show one for each key.
func (b *bucket) walk(ctx context.Context, prefix string, visit func(minio.ObjectInfo)) (versionSupport, error) {
	options := minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true, WithVersions: true}
	err := b.listing(ctx, options, visit)

	options.WithVersions = false
	switch {
	case statusOf(err) == http.StatusNotImplemented:
		return lacksVersions, b.listing(ctx, options, visit)
	case err != nil && plainFormat.MatchString(err.Error()):
		return hidesVersions, b.listing(ctx, options, visit)
	}

	return listsVersions, err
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
