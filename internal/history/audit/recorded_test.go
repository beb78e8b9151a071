package audit_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// shopHistory is written by test/sim/recorder.
const (
	shopHistory   = "../../../testdata/histories/shop.jsonl"
	silentHistory = "../../../testdata/histories/silent-node.jsonl"
)

// TestRecordedHistories compares the reports on all recorded histories with their golden files. All but the shop's and the
// silent node's were written by earlier releases.
func TestRecordedHistories(t *testing.T) {
	for _, path := range must(filepath.Glob("../../../testdata/histories/*.jsonl")) {
		r := must(audit.Check(bytes.NewReader(must(os.ReadFile(path)))))
		if !r.OK() {
			t.Errorf("%s: found %q", path, r.Violations)
		}
		for suffix, got := range map[string][]byte{".audit.txt": []byte(found(r)), ".audit.json": append(must(json.MarshalIndent(r, "", "  ")), '\n')} {
			golden := strings.TrimSuffix(path, ".jsonl") + suffix
			if os.Getenv("TENURE_GOLDEN") == "rewrite" {
				os.WriteFile(golden, got, 0o644)
			}
			if want, _ := os.ReadFile(golden); !bytes.Equal(got, want) {
				t.Errorf("%s differs, and `make golden` rewrites it:\n%s", golden, got)
			}
		}
	}
}

// recording is a history that has been read into memory.
type recording struct {
	subjects events.Subjects
	messages []events.Message
}

func readShop(t *testing.T) recording { return readRecording(t, shopHistory) }

func readRecording(t *testing.T, path string) recording {
	in := must(audit.NewReader(bytes.NewReader(must(os.ReadFile(path)))))
	r := recording{subjects: must(events.NewSubjects(in.Header().Prefix))}
	for {
		entry, err := in.Next()
		if errors.Is(err, io.EOF) {
			return r
		} else if err != nil {
			t.Fatal(err)
		}
		entry.Message.Data = bytes.Clone(entry.Message.Data)
		r.messages = append(r.messages, entry.Message)
	}
}

// check exports the messages that gone does not name, and audits that.
func (r recording) check(gone func(events.Message) bool) audit.Report {
	left, tally := slices.DeleteFunc(slices.Clone(r.messages), gone), audit.NewTally(r.subjects)
	for _, m := range left {
		tally.Add(m)
	}
	var file bytes.Buffer
	w := must(audit.NewWriter(&file, tally.Header(nil)))
	for _, m := range left {
		w.Add(m)
	}
	must(w.Close())
	return must(audit.Check(&file))
}

func typeOf(m events.Message) string { return m.Header.Get(events.HeaderType) }

func TestRecordingsHaveEveryEvent(t *testing.T) {
	has := map[string]bool{}
	for _, m := range slices.Concat(readShop(t).messages, readRecording(t, silentHistory).messages) {
		has[typeOf(m)] = true
	}
	for _, name := range events.Names() {
		if !has[name] {
			t.Errorf("no recording has %s: make it happen in test/sim/recorder, and record again", name)
		}
	}
}

// TestShopHistoryStaysLegal takes away what retention, an erasure or a choice of streams can.
func TestShopHistoryStaysLegal(t *testing.T) {
	r := readShop(t)
	last := map[string]uint64{}
	for _, m := range r.messages {
		last[m.Subject] = m.Seq
	}
	for seed := range uint64(4) {
		draw := rand.New(rand.NewPCG(seed, 0))
		stream := r.messages[draw.IntN(len(r.messages))].Stream
		erased := map[string]bool{} // subjects
		for _, m := range r.messages {
			erased[m.Subject] = draw.IntN(3) == 0
		}
		report := r.check(func(m events.Message) bool {
			switch name := typeOf(m); {
			case m.Stream == stream && stream != events.StreamFleet:
				return true
			case m.Stream == events.StreamMemories:
				return erased[m.Subject] && name != "memory-opened"
			case m.Stream == events.StreamFleet:
				return slices.Contains([]string{"schedule-fired", "objects-collected", "email-read", "notices-recorded"}, name) && m.Seq < last[m.Subject]
			}
			return m.Stream != events.StreamCursor && draw.IntN(3) == 0
		})
		if !report.OK() {
			t.Errorf("seed %d: found %q", seed, report.Violations)
		}
	}
}

// TestShopHistoryForged changes what real nodes wrote, and makes the chain anew.
func TestShopHistoryForged(t *testing.T) {
	for _, f := range []struct{ name, from, to, want string }{
		{"job-recorded", `"by":"ada"`, `"by":"mallory"`, "decided by mallory"},
		{"turn-recorded", `"eur":90`, `"eur":900`, "another call than the one that was approved"},
		{"turn-recorded", `,"approved":true`, ``, "called shop__refund without the approval"},
		{"call-attested", `"by":"ada"`, `"by":"mallory"`, "decided by mallory"},
		{"call-begun", `"shop__refund"`, `"shop__pay"`, "another call than the one that was approved"},
		{"task-recorded", `"version":3`, `"version":2`, "a second version 2"},
		{"schedule-fired", `"due":"2026-04-07`, `"due":"2026-04-02`, "although it had fired"},
	} {
		r := readShop(t)
		for i, m := range r.messages {
			if typeOf(m) == f.name {
				r.messages[i].Data = bytes.ReplaceAll(m.Data, []byte(f.from), []byte(f.to))
			}
		}
		if report := r.check(func(events.Message) bool { return false }); report.OK() || !strings.Contains(found(report), f.want) {
			t.Errorf("%s with %s for %s: found %q", f.name, f.to, f.from, report.Violations)
		}
	}
}
