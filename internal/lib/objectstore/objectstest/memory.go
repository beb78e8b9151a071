// Package objectstest has an object store in memory, for tests and the simulator.
package objectstest

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// Memory is an [objectstore.Store]. Its zero value is empty and ready for use.
type Memory struct {
	mu      sync.Mutex
	content map[string][]byte
	outage  error
}

// Fail makes every operation return err, until it is called with nil.
func (m *Memory) Fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.outage = err
}

// Replace sets an object's content whether or not it exists, as someone with access to the storage could.
func (m *Memory) Replace(name string, data []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set(name, bytes.Clone(data))
}

func (m *Memory) set(name string, data []byte) {
	if m.content == nil {
		m.content = map[string][]byte{}
	}
	m.content[name] = data
}

// CreateUnique implements [objectstore.Store].
func (m *Memory) CreateUnique(ctx context.Context, name string, content io.Reader) error {
	return m.Create(ctx, name, content)
}

// Create implements [objectstore.Store].
func (m *Memory) Create(ctx context.Context, name string, content io.Reader) error {
	data, readErr := io.ReadAll(content)

	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(ctx.Err(), m.outage, readErr); err != nil {
		return err
	}
	if _, exists := m.content[name]; exists {
		return objectstore.ErrExists
	}
	m.set(name, data)

	return nil
}

// Open implements [objectstore.Store].
func (m *Memory) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(ctx.Err(), m.outage); err != nil {
		return nil, err
	}
	data, exists := m.content[name]
	if !exists {
		return nil, objectstore.ErrNotFound
	}
	return io.NopCloser(bytes.NewReader(data)), nil
}

// List implements [objectstore.Store].
func (m *Memory) List(ctx context.Context, prefix string) ([]objectstore.Object, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(ctx.Err(), m.outage); err != nil {
		return nil, err
	}

	var found []objectstore.Object
	for _, name := range slices.Sorted(maps.Keys(m.content)) {
		if strings.HasPrefix(name, prefix) && !objectstore.Hidden(name) {
			found = append(found, objectstore.Object{Name: name, Size: int64(len(m.content[name]))})
		}
	}

	return found, nil
}

// Delete implements [objectstore.Store].
func (m *Memory) Delete(ctx context.Context, name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := cmp.Or(ctx.Err(), m.outage); err != nil {
		return err
	}
	delete(m.content, name)
	return nil
}
