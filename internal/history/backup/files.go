package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// fileChunk is how many bytes of a file one line holds. Its subject is the object's name.
const fileChunk = 512 << 10

// fileRef is the newest version of a file of the estate.
type fileRef struct {
	object string
	seq    uint64
}

func (s *snapshot) noteFile(m events.Message) {
	switch r, ok := decode[events.EstateRecord](s.Store.Subjects(), m); {
	case !ok:
	case r.Deleted || r.Object == "":
		delete(s.objects, m.Subject)
	default:
		s.objects[m.Subject] = fileRef{r.Object, m.Seq}
	}
}

// copyFiles spools the bytes of the estate's files. Objects never change, so they can be read after the instant.
func (s *snapshot) copyFiles(ctx context.Context) error {
	if len(s.objects) == 0 {
		return nil
	}
	c, err := s.addCopy(streams.Files, nil)
	if err != nil {
		return err
	}
	c.cut.CreatedAt = s.facts.TakenAt.Format(time.RFC3339Nano)
	for _, subject := range slices.Sorted(maps.Keys(s.objects)) {
		ref := s.objects[subject]
		data, err := patiently(ctx, func() ([]byte, error) { return broker.ObjectsOf(s.Store).Get(ctx, ref.object) })
		for more := true; more && err == nil; more = len(data) > 0 {
			n := min(len(data), fileChunk)
			c.cut.MarkerSeq++
			err = c.spool.Add(events.Message{Stream: c.name, Seq: c.cut.MarkerSeq, At: s.facts.TakenAt, Subject: ref.object, Data: data[:n]})
			data = data[n:]
		}
		if errors.Is(err, events.ErrNotFound) {
			err = s.noteLost(ctx, subject, ref)
		}
		if err != nil {
			return fmt.Errorf("copy object %s: %w", ref.object, err)
		}
	}
	return nil
}

// noteLost accepts a file that the fleet itself has lost, since that must not prevent all backups.
func (s *snapshot) noteLost(ctx context.Context, subject string, ref fileRef) error {
	newest, err := patiently(ctx, func() (events.Message, error) { return s.Store.Stream(events.StreamEstate).Last(ctx, subject) })
	if errors.Is(err, events.ErrNotFound) || err == nil && newest.Seq != ref.seq {
		return errcode.New(errcode.BackupBusy, "a file was replaced and collected during the backup; try again")
	}
	s.facts.LostFiles++
	return err
}

// loadFiles stores the objects of the file's last section.
func loadFiles(ctx context.Context, in *reader, objects broker.Objects) error {
	var name string
	var data []byte
	flush := func() error {
		if name == "" {
			return nil
		}
		_, err := patiently(ctx, func() (any, error) {
			ctx, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			return nil, objects.Put(ctx, name, data)
		})
		return err
	}
	if err := in.section(streamOf(in.Header(), streams.Files), func(m events.Message) (err error) {
		if m.Subject != name {
			err = flush()
			name, data = m.Subject, nil
		}
		data = append(data, m.Data...)
		return err
	}); err != nil {
		return err
	}
	return flush()
}
