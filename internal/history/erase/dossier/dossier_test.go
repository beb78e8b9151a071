package dossier_test

import (
	"archive/zip"
	"bytes"
	"context"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/history/erase/dossier"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// export writes the archive of these events, of one mail's file with the text "data", and of a web chat.
func export(t *testing.T, marks erasure.Marks, all ...events.Event) *zip.Reader {
	t.Helper()
	subjects, _ := events.NewSubjects("acme")
	found := finder.Findings{Mask: marks.Mask(), Own: []finder.Trace{
		{Ref: finder.Ref{Stream: events.StreamBlobs}, Place: streams.Attachments, Data: []byte(`{"seat":"desk","id":"m"}`)},
	}}
	var stored []events.Message
	for i, e := range all {
		w, err := events.Encode(subjects, events.Meta{ID: "1"}, e)
		if err != nil {
			t.Fatal(err)
		}
		ref := finder.Ref{Stream: events.StreamOf(events.Name(e)), Seq: uint64(i + 1)}
		stored = append(stored, events.Message{Stream: ref.Stream, Seq: ref.Seq, Subject: w.Subject, Header: w.Header, Data: w.Data})
		found.Own = append(found.Own, finder.Trace{Ref: ref, Seat: "desk"})
	}
	var out bytes.Buffer
	err := dossier.Write(t.Context(), &out, dossier.Stores{
		Subjects: subjects,
		Messages: func(_ context.Context, _ events.Stream, positions []uint64) (msgs []events.Message, _ error) {
			for _, seq := range positions {
				msgs = append(msgs, stored[seq-1])
			}
			return msgs, nil
		},
		JobValue: func(_ context.Context, _ events.JobRecorded, v events.JobData) ([]byte, error) { return v.Bytes, nil },
		Files:    func(_ context.Context, _ blob.Group, each func([]byte) error) error { return each([]byte("data")) },
		Chat: func(_ context.Context, _ string, each func(string, time.Time, any) error) error {
			return each("desk", time.Time{}, "in the chat")
		},
	}, found, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

func turnWith(steps ...events.TurnStep) events.TurnRecorded {
	attempt := events.TurnAttempt{Run: "r", WorkKey: "w", Epoch: 1, Owner: "a:00000000"}
	return events.TurnRecorded{Handle: "desk", Thread: "t", Work: "w", Part: events.PartEnded, TurnAttempt: attempt, Steps: steps}
}

func TestFilesStayInTheirFolder(t *testing.T) {
	for name, want := range map[string]string{`"../../etc/passwd"`: "passwd", `"..\\a.txt"`: "a.txt", `".."`: "file", `""`: "file"} {
		mail := `{"attachments":[{"name":` + name + `,"sha256":"` + blob.Digest([]byte("data")) + `"}]}`
		archive := export(t, nil, turnWith(events.TurnStep{Kind: events.StepMail, Input: []byte(mail)}))
		if got := archive.File[1].Name; got != "files/1/"+want {
			t.Errorf("the file %s is written as %q", name, got)
		}
	}
}

func TestRecordsLeaveOutWhatMayBeAnotherCustomers(t *testing.T) {
	marks := erasure.Marks{}
	marks.Add(events.Recorded{Seq: 1, Event: events.ErasureFound{Mail: []string{events.MailToken("desk", "m")}, WorkUpTo: 9}})
	archive := export(t, marks,
		turnWith(events.TurnStep{Kind: events.StepInstructions, Text: "secret"}, events.TurnStep{Kind: events.StepAnswer, Text: "the answer"}),
		turnWith(
			events.TurnStep{Kind: events.StepCall, Tool: "recall", Output: []byte(`"secret"`)},
			events.TurnStep{Kind: events.StepCall, Tool: "shop__order", Output: []byte(`"her order"`)},
		),
		events.TurnCompleted{Handle: "desk", EventID: "m", Epoch: 1, Owner: "a:00000000", Outcome: events.OutcomeDone, Reply: []byte(`"secret"`)},
		events.JobRecorded{
			Handle: "desk", Key: events.RowKey("j"), Change: "c", Epoch: 1, Owner: "a:00000000", Kind: events.JobQuestion, State: events.JobWaiting,
			Context:   events.JobData{Bytes: []byte("secret")},
			Exchanges: []events.JobExchange{{Question: events.JobData{Bytes: []byte("the question")}}},
		},
	)
	records, err := fs.ReadFile(archive, "records.json")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"the answer": true, "her order": true, "the question": true, "in the chat": true, "secret": false, `"context"`: false} {
		if strings.Contains(string(records), text) != want {
			t.Errorf("having %s should be %t: %s", text, want, records)
		}
	}
}

func TestAFlagIsExported(t *testing.T) {
	flag := events.Message{Stream: streams.Chats, Seq: 1, Data: []byte(`{"note":"rude"}`)}
	found := finder.Findings{Own: []finder.Trace{{Ref: finder.Ref{Stream: flag.Stream, Seq: flag.Seq}, Seat: "desk"}}}
	var out bytes.Buffer
	err := dossier.Write(t.Context(), &out, dossier.Stores{
		Messages: func(context.Context, events.Stream, []uint64) ([]events.Message, error) {
			return []events.Message{flag}, nil
		},
		Chat: func(context.Context, string, func(string, time.Time, any) error) error { return nil },
	}, found, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	records, err := fs.ReadFile(archive, "records.json")
	if text := string(records); err != nil || !strings.Contains(text, `"type":"flag"`) || !strings.Contains(text, `{"note":"rude"}`) {
		t.Errorf("got %s, %v", records, err)
	}
}
