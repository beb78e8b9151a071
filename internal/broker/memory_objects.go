package broker

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// memoryObjects is the twin's object store, as seen over one connection.
type memoryObjects struct{ conn *Memory }

type memoryObject struct {
	data []byte
	at   time.Time
}

func (m *Memory) objects() Objects { return memoryObjects{m} }

func (o memoryObjects) locked(ctx context.Context, fn func(*memoryHub)) error {
	if err := o.conn.Faults.pass(ctx); err != nil {
		return err
	}
	o.conn.hub.mu.Lock()
	defer o.conn.hub.mu.Unlock()
	fn(o.conn.hub)
	return nil
}

func (memoryObjects) Create(context.Context) error { return nil }

func (memoryObjects) HasRoom(int) bool { return true }

func (o memoryObjects) Put(ctx context.Context, name string, data []byte) error {
	return o.locked(ctx, func(h *memoryHub) { h.objects[name] = memoryObject{slices.Clone(data), h.wall()} })
}

func (o memoryObjects) Get(ctx context.Context, name string) ([]byte, error) {
	var object memoryObject
	var found bool
	err := o.locked(ctx, func(h *memoryHub) { object, found = h.objects[name] })
	if err == nil && !found {
		err = events.ErrNotFound
	}
	return slices.Clone(object.data), err
}

func (o memoryObjects) List(ctx context.Context) (all []StoredObject, err error) {
	err = o.locked(ctx, func(h *memoryHub) {
		for name, object := range h.objects {
			all = append(all, StoredObject{Name: name, Upload: name, Age: h.wall().Sub(object.at), Whole: true})
		}
	})
	return all, err
}

func (o memoryObjects) Remove(ctx context.Context, object StoredObject) error {
	return o.locked(ctx, func(h *memoryHub) { delete(h.objects, object.Name) })
}

func (o memoryObjects) Size(ctx context.Context) (size uint64, err error) {
	err = o.locked(ctx, func(h *memoryHub) {
		for _, object := range h.objects {
			size += uint64(len(object.data))
		}
	})
	return size, err
}
