package estate

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const transferTimeout = 2 * time.Minute

// fileStore is the connection for file transfers, which is opened at the first one.
type fileStore struct {
	dialing chan struct{} // has one slot, which guards conn and closed
	conn    broker.Store
	closed  bool
	// reading is the file that an agent is reading piece by piece.
	reading atomic.Pointer[download]
}

type download struct {
	object string
	data   []byte
}

func (s *Service) objects(ctx context.Context) (broker.Objects, error) {
	if s.Dial == nil {
		return broker.ObjectsOf(s.Store), nil
	}
	f := &s.files
	select {
	case f.dialing <- struct{}{}:
		defer func() { <-f.dialing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if f.closed {
		return nil, fmt.Errorf("%w: the node is stopping", events.ErrUnavailable)
	}
	if f.conn == nil {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		conn, err := s.Dial(ctx)
		if err != nil {
			return nil, err
		}
		f.conn = conn
	}
	return broker.ObjectsOf(f.conn), nil
}

func (f *fileStore) close() {
	f.dialing <- struct{}{}
	defer func() { <-f.dialing }()
	if f.closed = true; f.conn != nil {
		_ = f.conn.Close()
	}
}

func checksum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// PutFile stores data under the path and version of q. Errors are those of Do.
func (s *Service) PutFile(ctx context.Context, q records.Request, data []byte) (records.Result, error) {
	q.Method, q.Kind, q.Object, q.Size, q.SHA256 = records.Put, events.EstateFile, uuid.NewString(), int64(len(data)), checksum(data)
	trial := q
	trial.DryRun = true
	res, err := s.Do(ctx, trial)
	if err != nil || res.Object != q.Object { // neither a refusal nor a repeat uploads anything
		return res, err
	}
	// The record must name the object long before the collector may take it for garbage.
	ctx, cancel := context.WithTimeout(ctx, min(transferTimeout, s.ObjectGrace/2))
	defer cancel()
	if err := s.upload(ctx, q.Object, data); err != nil {
		return records.Result{}, err
	}
	return s.route(ctx, q)
}

func (s *Service) upload(ctx context.Context, name string, data []byte) error {
	objects, err := s.objects(ctx)
	if err != nil {
		return err
	}
	size, err := objects.Size(ctx)
	if err != nil {
		return err
	}
	// Replaced files do not count towards max_size, but must not fill the broker's disk until they are collected.
	if e := s.Company().Estate; e != nil && int64(size)+int64(len(data)) > 2*e.MaxSize {
		return errcode.New(errcode.EstateFull, "current, replaced and deleted files would take more than twice estate.max_size; raise it, or wait until they are collected after estate.object_grace")
	}
	return objects.Put(ctx, name, data)
}

// GetFile returns a file and its bytes. Version 0 is the newest, which is the only one kept.
func (s *Service) GetFile(ctx context.Context, path string, version int) (records.Result, []byte, error) {
	return s.getFile(ctx, path, version, nil)
}

func (s *Service) getFile(ctx context.Context, path string, version int, cached *download) (records.Result, []byte, error) {
	res, err := s.Do(ctx, records.Request{Method: records.Get, Kind: events.EstateFile, ID: path, Version: version})
	if err != nil {
		return res, nil, err
	}
	if cached != nil && cached.object == res.Object {
		return res, cached.data, nil
	}
	data, err := s.download(ctx, res.Object, res.File.SHA256)
	if errors.Is(err, events.ErrNotFound) {
		err = errcode.New(errcode.ObjectMissing, "the bytes of file %s are lost or damaged; put it again with version %d, or delete it", path, res.File.Version)
	}
	return res, data, err
}

// download fails with events.ErrNotFound if the object is missing or damaged.
func (s *Service) download(ctx context.Context, name, sum string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	objects, err := s.objects(ctx)
	if err != nil {
		return nil, err
	}
	data, err := objects.Get(ctx, name)
	if err == nil && checksum(data) != sum {
		return nil, events.ErrNotFound
	}
	return data, err
}
