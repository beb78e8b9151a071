package backup_test

import (
	"bytes"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
)

func TestBackupHasTheFilesOfMail(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		f.start("a", twoSeats)
		leveltest.Raise(f.t, f.Conn)
		group := blob.Group{Kind: blob.Attachments, Seat: "ping", ID: "m"}
		files := map[string][]byte{"large": bytes.Repeat([]byte{0, 255, '\n'}, 200_000), "json": []byte(`{"a": 1}` + "\n"), "empty": {}}
		for name, data := range files {
			f.check((&blob.Store{Broker: f.Conn}).Put(ctx, group, name, data))
		}
		file := f.backup()
		if report := verified(file).Audit; !report.OK() || report.NoteCount > 0 {
			f.t.Errorf("the audit says %+v", report)
		}
		restored := blob.Store{Broker: f.restore(file, nil).Conn}
		for name, want := range files {
			if got, err := restored.Get(ctx, group, name); err != nil || !bytes.Equal(got, want) {
				f.t.Errorf("%s: %d bytes, %v", name, len(got), err)
			}
		}
	})
}
