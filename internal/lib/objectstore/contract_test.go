package objectstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func expect(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func create(t *testing.T, store objectstore.Store, name, text string) error {
	return store.Create(t.Context(), name, strings.NewReader(text))
}

func expectText(t *testing.T, store objectstore.Store, name, want string) {
	t.Helper()
	content, err := store.Open(t.Context(), name)
	expect(t, err, nil)
	defer content.Close()
	if got := string(must(io.ReadAll(content))); got != want {
		t.Errorf("%s has %.20q (%d bytes), want %.20q (%d bytes)", name, got, len(got), want, len(want))
	}
}

func expectAbsent(t *testing.T, store objectstore.Store, name string) {
	t.Helper()
	_, err := store.Open(t.Context(), name)
	expect(t, err, objectstore.ErrNotFound)
}

func expectList(t *testing.T, store objectstore.Store, prefix string, want ...objectstore.Object) {
	t.Helper()
	if got, err := store.List(t.Context(), prefix); err != nil || !slices.Equal(got, want) {
		t.Errorf("under %q: got %v and %v, want %v", prefix, got, err, want)
	}
}

// contract tests what every store promises, on an empty one.
func contract(t *testing.T, store objectstore.Store) {
	t.Run("the probe is repeatable and hidden", func(t *testing.T) {
		expect(t, objectstore.CheckCreateOnly(t.Context(), store), nil)
		expect(t, objectstore.CheckCreateOnly(t.Context(), store), nil)
		expectList(t, store, "")
	})
	t.Run("listing and deleting", func(t *testing.T) {
		all := []objectstore.Object{{Name: "a-b", Size: 0}, {Name: "a/1", Size: 1}, {Name: "a/10", Size: 2}, {Name: "b/ä +", Size: 3}}
		for _, object := range slices.Backward(all) {
			expect(t, create(t, store, object.Name, "xyz"[:object.Size]), nil)
		}
		expectList(t, store, "", all...)
		expectList(t, store, "a", all[:3]...)
		expectList(t, store, "none/")

		expect(t, store.Delete(t.Context(), "a/1"), nil)
		expect(t, store.Delete(t.Context(), "a/1"), nil)
		expectAbsent(t, store, "a/1")
		expectList(t, store, "a/", all[2])
	})
	t.Run("one creation wins", func(t *testing.T) { testRace(t, store) })
	t.Run("whole or not at all", func(t *testing.T) { testWhole(t, store, 1000) })
	t.Run("a cancelled listing is not an empty one", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := store.List(ctx, "")
		expect(t, err, context.Canceled)
		_, err = store.Open(ctx, "a-b")
		expect(t, err, context.Canceled)
	})
}

func testRace(t *testing.T, store objectstore.Store) {
	errs := make([]error, 8)
	var writers sync.WaitGroup
	for i := range errs {
		writers.Go(func() { errs[i] = create(t, store, "raced", strconv.Itoa(i)) })
	}
	writers.Wait()

	winner := slices.Index(errs, nil)
	if winner < 0 || slices.Contains(errs[winner+1:], nil) {
		t.Fatalf("got %v, want one success", errs)
	}
	expect(t, create(t, store, "raced", "late"), objectstore.ErrExists)
	expectText(t, store, "raced", strconv.Itoa(winner))
}

func testWhole(t *testing.T, store objectstore.Store, size int) {
	name := strconv.Itoa(size)
	data := bytes.Repeat([]byte("0123456"), size/7+1)
	cut := io.MultiReader(bytes.NewReader(data), iotest.ErrReader(io.ErrUnexpectedEOF))
	expect(t, store.Create(t.Context(), name, cut), io.ErrUnexpectedEOF)
	expectAbsent(t, store, name)

	expect(t, store.Create(t.Context(), name, bytes.NewReader(data)), nil)
	expect(t, store.Create(t.Context(), name, bytes.NewReader(data)), objectstore.ErrExists)
	expectText(t, store, name, string(data))
}

func TestMemory(t *testing.T) { contract(t, new(objectstest.Memory)) }

func TestFolder(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	expect(t, os.Symlink(t.TempDir(), link), nil)
	store := must(objectstore.New(link+"/", objectstore.S3{}))
	contract(t, store)
	if left := must(os.ReadDir(link + "/.partial")); len(left) > 0 {
		t.Errorf("left %v", left)
	}
	if create(t, store, "../outside", "x") == nil {
		t.Error("an object was created outside the folder")
	}
}

func TestFolderThatHasGoneIsNotEmpty(t *testing.T) {
	dir := t.TempDir()
	store := must(objectstore.New(dir, objectstore.S3{}))
	os.Remove(dir)

	_, listErr := store.List(t.Context(), "")
	_, openErr := store.Open(t.Context(), "a")
	_, newErr := objectstore.New(dir, objectstore.S3{})
	for i, err := range []error{listErr, openErr, newErr, create(t, store, "a", "x"), store.Delete(t.Context(), "a")} {
		if err == nil || errors.Is(err, objectstore.ErrNotFound) {
			t.Errorf("operation %d: got %v", i, err)
		}
	}
}

func TestFolderRemovesWhatACrashLeft(t *testing.T) {
	t.Chdir(t.TempDir())
	os.Mkdir(".partial", 0o700)
	os.WriteFile(".partial/old", nil, 0o600)
	os.WriteFile(".partial/in-use", nil, 0o600)
	os.Chtimes(".partial/old", time.Time{}, time.Now().Add(-48*time.Hour))

	expect(t, create(t, must(objectstore.New(".", objectstore.S3{})), "a", "x"), nil)
	if left := must(os.ReadDir(".partial")); len(left) != 1 || left[0].Name() != "in-use" {
		t.Errorf("left %v", left)
	}
}
