// Package dossier writes what the fleet stores about one sender as a zip archive (docs/design/history.md). It
// holds one batch of messages or one file in memory at a time.
//
// The archive has records.json, the sender's files below files/, and summary.json.
package dossier

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// readBatch is how many messages are read at once. Each may have a megabyte.
const readBatch = 16

// Stores reads what a search has found. Each may fail with events.ErrNotFound for what has expired since.
type Stores struct {
	Subjects events.Subjects
	Messages func(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error)
	JobValue func(context.Context, events.JobRecorded, events.JobData) ([]byte, error)
	// Said reads a message of a taking.
	Said func(context.Context, events.JobRecorded, events.JobMessage) (events.Mail, error)
	// Files calls each with the files of one mail.
	Files func(ctx context.Context, g blob.Group, each func(data []byte) error) error
	// Chat calls each with the entries of the sender's web chat, if she has one.
	Chat func(ctx context.Context, sender string, each func(seat string, at time.Time, entry any) error) error
}

// Write writes the archive. After an error, what was written is no archive.
func Write(ctx context.Context, out io.Writer, from Stores, found finder.Findings, now time.Time) error {
	w := &writer{
		Stores: from, found: found, zip: zip.NewWriter(out), names: map[string]string{}, written: tally{},
		summary: finder.Summary{Sender: found.Sender, Exported: now.UTC(), Files: []finder.ExportedFile{}},
	}
	if err := w.records(ctx); err != nil {
		return err
	}
	shared, unwritten := tally{}, tally{}
	for _, t := range found.Shared {
		shared.add(t)
	}
	for _, t := range found.Own {
		switch t.Place {
		case streams.Sessions: // in its program's own format, with the agent's instructions
			unwritten.add(t)
		case streams.Attachments:
			if err := w.files(ctx, t); err != nil {
				return err
			}
		}
	}
	w.summary.Written, w.summary.Shared, w.summary.Unwritten = w.written.counts(), shared.counts(), unwritten.counts()
	summary, err := json.MarshalIndent(w.summary, "", "  ")
	if err != nil {
		return err
	}
	if err := w.put(finder.SummaryFile, append(summary, '\n')); err != nil {
		return err
	}
	return w.zip.Close()
}

type writer struct {
	Stores
	found   finder.Findings
	zip     *zip.Writer
	names   map[string]string // of the files that the records list, by digest
	written tally
	summary finder.Summary
}

// tally has the units of each place, so that it counts as the receipt of an erasure does.
type tally map[streams.Place]map[string]bool

func (c tally) add(t finder.Trace) {
	if t.Place == "" {
		return
	}
	if c[t.Place] == nil {
		c[t.Place] = map[string]bool{}
	}
	c[t.Place][cmp.Or(t.Unit, fmt.Sprint(t.Ref))] = true
}

func (c tally) counts() map[string]int {
	counts := map[string]int{}
	for place, units := range c {
		counts[place] = len(units)
	}
	return counts
}

func (w *writer) create(name string) (io.Writer, error) {
	header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: w.summary.Exported}
	header.SetMode(0o600)
	return w.zip.CreateHeader(header)
}

func (w *writer) put(name string, data []byte) error {
	f, err := w.create(name)
	if err == nil {
		_, err = f.Write(data)
	}
	return err
}

// records writes records.json: an array with one record on each line.
func (w *writer) records(ctx context.Context) error {
	f, err := w.create("records.json")
	if err != nil {
		return err
	}
	if _, err := io.WriteString(f, "["); err != nil {
		return err
	}
	separator := "\n"
	add := func(r record) error {
		line, err := plainjson.Marshal(r)
		if err == nil {
			_, err = fmt.Fprintf(f, "%s%s", separator, line)
		}
		separator = ",\n"
		return err
	}
	byStream := map[events.Stream][]finder.Trace{}
	for _, t := range newestJobs(w.found.Own) {
		if t.Stream != events.StreamBlobs {
			byStream[t.Stream] = append(byStream[t.Stream], t)
		}
	}
	for _, st := range slices.Sorted(maps.Keys(byStream)) {
		if err := w.stream(ctx, st, byStream[st], add); err != nil {
			return fmt.Errorf("export from %s: %w", st, err)
		}
	}
	err = w.Chat(ctx, w.found.Sender, func(seat string, at time.Time, entry any) error {
		w.written.add(finder.Trace{Place: streams.WebChats, Unit: seat})
		return add(record{Seat: seat, Type: "web-chat-entry", At: at, Data: entry})
	})
	if err != nil {
		return fmt.Errorf("export the web chat: %w", err)
	}
	_, err = io.WriteString(f, "\n]\n")
	return err
}

// newestJobs leaves out the older versions of each job, which the newest repeats.
func newestJobs(all []finder.Trace) []finder.Trace {
	newest := map[string]uint64{}
	for _, t := range all {
		if t.Place == streams.Jobs {
			newest[t.Unit] = max(newest[t.Unit], t.Seq)
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(t finder.Trace) bool { return t.Place == streams.Jobs && t.Seq < newest[t.Unit] })
}

// stream adds the records of one stream's messages, oldest first.
func (w *writer) stream(ctx context.Context, st events.Stream, traces []finder.Trace, add func(record) error) error {
	at := map[uint64]finder.Trace{}
	for _, t := range traces {
		at[t.Seq] = t
	}
	for positions := range slices.Chunk(slices.Sorted(maps.Keys(at)), readBatch) {
		msgs, err := w.Messages(ctx, st, positions)
		if err != nil {
			return err
		}
		for _, m := range msgs {
			if err := w.message(ctx, at[m.Seq], m, add); err != nil {
				return err
			}
		}
	}
	return nil
}

// message adds the record of a stored message, if it has one, and those of the messages that a taking keeps.
func (w *writer) message(ctx context.Context, t finder.Trace, m events.Message, add func(record) error) error {
	r, err := w.recordOf(ctx, t.Seat, m)
	if err != nil || r.Data == nil {
		return err
	}
	w.written.add(t)
	if err := add(r); err != nil {
		return err
	}
	j, _ := r.Data.(jobRecord)
	for _, kept := range job.Messages(j.JobRecorded) {
		mail, err := w.Said(ctx, j.JobRecorded, kept)
		if errors.Is(err, events.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if err := add(record{Seat: t.Seat, Type: "kept-message", At: kept.At, Data: w.mail(mail)}); err != nil {
			return err
		}
	}
	return nil
}

// files writes the files of one mail. Each has a numbered folder, so that no two names collide.
func (w *writer) files(ctx context.Context, t finder.Trace) error {
	var g blob.Group
	if err := json.Unmarshal(t.Data, &g); err != nil {
		return err
	}
	err := w.Files(ctx, g, func(data []byte) error {
		digest := blob.Digest(data)
		// A sender on plain NATS can list any name.
		path := fmt.Sprintf("files/%d/%s", len(w.summary.Files)+1, attach.CleanName(w.names[digest]))
		w.summary.Files = append(w.summary.Files, finder.ExportedFile{Path: path, Seat: g.Seat, Mail: g.ID, Bytes: len(data), Digest: digest})
		w.written.add(t)
		return w.put(path, data)
	})
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return fmt.Errorf("export a file: %w", err)
	}
	return nil
}
