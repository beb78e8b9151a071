// Package archivetest writes archives for tests.
package archivetest

import (
	"bytes"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// Key returns a new key.
func Key(tb testing.TB) *archive.Key {
	tb.Helper()
	private, _, err := archive.NewKey()
	if err != nil {
		tb.Fatal(err)
	}
	key, err := archive.ParseKey([]byte(private))
	if err != nil {
		tb.Fatal(err)
	}
	return key
}

// Write writes a chapter with one segment for each list of messages, and returns its head. Each note has the time of
// its last message.
func Write(tb testing.TB, store objectstore.Store, key *archive.Key, chapter string, subjects events.Subjects, segments ...[]events.Message) (head string) {
	tb.Helper()
	var after uint64
	for i, messages := range segments {
		last := messages[len(messages)-1]
		head = Create(tb, store, key, archive.Draft{
			Note:     archive.Note{Chapter: chapter, Number: uint64(i + 1), Time: last.At, Previous: head},
			Subjects: subjects, CreatedAt: "2026-01-01T00:00:00Z", After: after, Messages: messages,
		})
		after = last.Seq
	}
	return head
}

// Create writes one segment, and returns its head.
func Create(tb testing.TB, store objectstore.Store, key *archive.Key, draft archive.Draft) (head string) {
	tb.Helper()
	packed, head, err := draft.Pack(key)
	if err != nil {
		tb.Fatal(err)
	}
	if err := store.Create(tb.Context(), archive.Name(draft.Chapter, draft.Number), bytes.NewReader(packed)); err != nil {
		tb.Fatal(err)
	}
	return head
}
