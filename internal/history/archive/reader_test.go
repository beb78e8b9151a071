package archive_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

var (
	subjects = must(events.NewSubjects("acme"))
	began    = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// refund returns the attestation of a refund, which FLEET stored as many seconds after began as its position says.
func refund(position uint64, eur int) events.Message {
	w := must(events.Encode(subjects, events.Meta{ID: fmt.Sprint(position), Source: "a:00000001", Time: began}, events.CallAttested{
		CallRef: events.CallRef{Handle: "support", Epoch: 1, Owner: "a:00000001", Run: fmt.Sprint("run-", position), Number: 1},
		Tool:    "shop__refund", Revision: 1, Arguments: fmt.Appendf(nil, `{"eur":%d}`, eur),
	}))
	at := began.Add(time.Duration(position) * time.Second)
	return events.Message{Stream: events.StreamFleet, Seq: position, At: at, Subject: w.Subject, Header: w.Header, Data: w.Data}
}

// sample is an archive with the chapters first and second, of three segments each.
type sample struct {
	tb     testing.TB
	store  *objectstest.Memory
	key    *archive.Key
	head   string
	middle archive.Draft // of middleName
}

const middleName = "second/0000000002.seg"

func newSample(tb testing.TB) *sample {
	s := &sample{tb: tb, store: &objectstest.Memory{}, key: archivetest.Key(tb)}
	for _, chapter := range []string{"first", "second"} {
		for i := range uint64(3) {
			draft := archive.Draft{
				Note:     archive.Note{Chapter: chapter, Number: i + 1, Time: began.Add(time.Duration(i+1) * time.Minute)},
				Subjects: subjects, After: 10 * i, Messages: []events.Message{refund(10*i+5, 1), refund(10*i+10, 900)},
			}
			if i > 0 {
				draft.Previous = s.head
			} else if s.head != "" {
				draft.Requires = []string{s.head}
			}
			if i == 1 {
				s.middle = draft
			}
			s.head = archivetest.Create(tb, s.store, s.key, draft)
		}
	}

	return s
}

func (s *sample) read(name string) []byte {
	return must(io.ReadAll(must(s.store.Open(s.tb.Context(), name))))
}

func (s *sample) remove(chapter string, numbers ...uint64) {
	for _, number := range numbers {
		check(s.tb, s.store.Delete(s.tb.Context(), archive.Name(chapter, number)))
	}
}

// rewrite replaces the middle segment by its draft, signed with key.
func (s *sample) rewrite(key *archive.Key) {
	s.remove("second", 2)
	archivetest.Create(s.tb, s.store, key, s.middle)
}

// content is an unpacked segment.
type content struct{ text, signature, export string }

func (s *sample) content() (c content) {
	whole := must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(s.read(middleName))))))
	c.text, c.export, _ = strings.Cut(string(whole), "\n\n")
	c.signature, c.export, _ = strings.Cut(c.export, "\n")
	return c
}

func (c content) String() string { return c.text + "\n\n" + c.signature + "\n" + c.export }

func zipped(text string) []byte {
	var out bytes.Buffer
	zip := must(gzip.NewWriterLevel(&out, gzip.BestSpeed))
	must(io.WriteString(zip, text))
	return must(&out, zip.Close()).Bytes()
}

// forge lowers a refund and recomputes all hashes, without the key. It then stores what mix makes of both versions.
func (s *sample) forge(mix func(original, forged content) content) {
	original := s.content()
	s.middle.Messages[1] = refund(20, 9)
	s.rewrite(archivetest.Key(s.tb))
	s.store.Replace(middleName, zipped(mix(original, s.content()).String()))
}

// sign stores any export as the middle segment, under a valid note.
func (s *sample) sign(export string) {
	text := fmt.Sprintf("tenure-archive/1\nsecond\n2\n2027-01-01T00:02:00Z\n%s\n%x\n", s.middle.Previous, sha256.Sum256([]byte(export)))
	s.store.Replace(middleName, zipped(string(must(s.key.Sign(text)))+export))
}

func (s *sample) verify(heads ...string) (chapters []archive.Chapter, damages []*archive.Damage) {
	chapters, damages, err := must(archive.Open(s.tb.Context(), s.store, s.key.Trusted())).Verify(s.tb.Context(), heads, nil)
	check(s.tb, err)
	return chapters, damages
}

func (s *sample) files() map[string][]byte {
	files := map[string][]byte{}
	for _, object := range must(s.store.List(s.tb.Context(), "")) {
		files[object.Name] = s.read(object.Name)
	}
	return files
}

func TestAnIntactArchiveVerifies(t *testing.T) {
	s := newSample(t)
	s.store.Replace("README.txt", []byte("For the auditors."))
	s.store.Replace("first/Thumbs.db", nil)

	chapters, damages := s.verify(strings.ToUpper(s.head), s.middle.Previous)
	want := archive.Chapter{Name: "second", Prefix: "acme", Head: s.head, Segments: 3, From: began.Add(5 * time.Second), Through: began.Add(3 * time.Minute), Last: 30}
	if len(damages) > 0 || len(chapters) != 2 || chapters[1] != want {
		t.Errorf("got %+v with the damage %v, want two chapters, the second %+v", chapters, damages, want)
	}
	if _, err := checkByThePage(s.files(), s.key.Public()); err != nil {
		t.Errorf("by the rules of the reference: %v", err)
	}
}

var tamperings = map[string]struct {
	tamper func(*sample)
	want   string
}{
	"altered": {func(s *sample) {
		s.store.Replace(middleName, zipped(strings.Replace(s.content().String(), `"eur":900`, `"eur":9`, 1)))
	}, "02.seg: its events are not those that were signed"},
	"altered, with a new chain": {func(s *sample) {
		s.forge(func(original, forged content) content {
			return content{original.text, original.signature, forged.export}
		})
	}, "02.seg: its events are not those that were signed"},
	"altered, with a new note": {func(s *sample) {
		s.forge(func(original, forged content) content { return content{forged.text, original.signature, forged.export} })
	}, "02.seg: its note does not match its signature"},
	"altered by the key's holder": {func(s *sample) {
		s.middle.Messages[1] = refund(20, 9)
		s.rewrite(s.key)
	}, "03.seg: it was not written after"},
	"reordered": {func(s *sample) {
		third := s.read(archive.Name("second", 3))
		s.store.Replace(archive.Name("second", 3), s.read(middleName))
		s.store.Replace(middleName, third)
	}, `02.seg: it was written as "second/0000000003.seg"`},
	"signed with a gap": {func(s *sample) {
		s.middle.After++
		s.rewrite(s.key)
	}, "the chapter had reached 10"},
	"signed without its last line": {func(s *sample) {
		s.sign(strings.Join(strings.SplitAfter(s.content().export, "\n")[:2], ""))
	}, "does not describe its events"},
	"a foreign chapter": {func(s *sample) {
		archivetest.Write(s.tb, s.store, archivetest.Key(s.tb), "third", subjects, s.middle.Messages)
	}, "not among the trusted keys"},
	"of a later format": {func(s *sample) {
		s.store.Replace(middleName, zipped(strings.Replace(s.content().String(), "archive/1", "archive/2", 1)))
	}, "this build reads"},

	"signed with a broken chain": {func(s *sample) { s.sign(strings.Replace(s.content().export, `"eur":900`, `"eur":9`, 1)) }, "hash chain"},
	"signed by a stranger":       {func(s *sample) { s.rewrite(archivetest.Key(s.tb)) }, "not among the trusted keys"},
	"from another chapter":       {func(s *sample) { s.store.Replace(middleName, s.read(archive.Name("first", 2))) }, "was written as"},
	"removed":                    {func(s *sample) { s.remove("second", 2) }, "02.seg: it is missing"},
	"beginning removed":          {func(s *sample) { s.remove("second", 1) }, "01.seg: it is missing"},
	"chapter removed":            {func(s *sample) { s.remove("first", 1, 2, 3) }, "requires the head"},
	"earlier chapter cut short":  {func(s *sample) { s.remove("first", 3) }, "requires the head"},
	"truncated":                  {func(s *sample) { s.store.Replace(middleName, s.read(middleName)[:300]) }, "cannot be unpacked"},
	"emptied":                    {func(s *sample) { s.store.Replace(middleName, nil) }, "not a gzip file"},
	"appended to":                {func(s *sample) { s.store.Replace(middleName, slices.Concat(s.read(middleName), zipped("\n"))) }, "not those that were signed"},
}

func TestTamperingIsFound(t *testing.T) {
	for name, c := range tamperings {
		t.Run(name, func(t *testing.T) {
			s := newSample(t)
			c.tamper(s)
			if _, damages := s.verify(); len(damages) == 0 || !strings.Contains(damages[0].Error(), c.want) {
				t.Errorf("got the damage %v, want %q", damages, c.want)
			}
			if _, err := checkByThePage(s.files(), s.key.Public()); err == nil {
				t.Error("the rules of the reference do not find it")
			}
		})
	}
}

func TestOnlyAHeadShowsARemovedTail(t *testing.T) {
	for _, tail := range [][]uint64{{3}, {1, 2, 3}} {
		s := newSample(t)
		s.remove("second", tail...)
		_, without := s.verify()
		if _, with := s.verify(s.head); len(without) != 0 || len(with) != 1 {
			t.Errorf("without %v: got %v, and with the head %v; want damage only with the head", tail, without, with)
		}
	}
}

func TestNothingAfterDamageIsHandedOn(t *testing.T) {
	s := newSample(t)
	s.rewrite(archivetest.Key(t))
	var got []uint64
	chapter, err := must(archive.Open(t.Context(), s.store, s.key.Trusted())).Read(t.Context(), "second", func(s *archive.Segment) error {
		got = append(got, s.Number)
		return nil
	})
	if !slices.Equal(got, []uint64{1}) || chapter.Last != 10 || !archive.Unusable(err) {
		t.Errorf("got the segments %v, %+v and %v; want the first segment and damage", got, chapter, err)
	}
}

func TestDamageDoesNotHideWhatFollows(t *testing.T) {
	s := &sample{tb: t, store: &objectstest.Memory{}, key: archivetest.Key(t)}
	var segments [][]events.Message
	for i := range uint64(40) {
		segments = append(segments, []events.Message{refund(i+1, 900)})
	}
	head := archivetest.Write(t, s.store, s.key, "long", subjects, segments...)
	s.remove("long", 3, 4)
	for _, number := range []uint64{5, 20, 9_999_999_999} {
		s.store.Replace(archive.Name("long", number), []byte("rot"))
	}

	reader := must(archive.Open(t.Context(), s.store, s.key.Trusted()))
	for r, wantAfter := range map[*archive.Reader]int{reader: 0, reader.PastDamage(): 34} {
		afterDamage := map[bool]int{}
		chapters, damages, err := r.Verify(t.Context(), []string{head}, func(s *archive.Segment) error {
			afterDamage[s.AfterDamage]++
			return nil
		})
		check(t, err)

		if c := chapters[0]; c.Segments != 2 || c.AfterDamage != 34 || afterDamage[false] != 2 || afterDamage[true] != wantAfter {
			t.Errorf("got %+v, and %v were handed on; want 2 before the damage and %d after it", c, afterDamage, wantAfter)
		}
		if len(damages) != 3 || !strings.Contains(damages[0].Error(), "03.seg: it is missing; the segments after it, up to number 5") {
			t.Errorf("got %v, want one damage for each of the three runs", damages)
		}
	}
}

func TestUnpackingIsLimited(t *testing.T) {
	s := newSample(t)
	s.store.Replace(middleName, bytes.Repeat(zipped(strings.Repeat("0", 1<<20)), 1024))
	if _, damages := s.verify(); len(damages) != 1 || !strings.Contains(damages[0].Why, "larger than") {
		t.Errorf("a gigabyte of zeros: got %v", damages)
	}
}

// interrupted is a store whose downloads break off.
type interrupted struct{ objectstore.Store }

func (s interrupted) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := s.Store.Open(ctx, name)
	return io.NopCloser(io.MultiReader(io.LimitReader(r, 100), iotest.ErrReader(io.ErrUnexpectedEOF))), err
}

func TestAnOutageIsNeitherDamageNorEmptiness(t *testing.T) {
	s := newSample(t)
	_, damages, err := must(archive.Open(t.Context(), interrupted{s.store}, s.key.Trusted())).Verify(t.Context(), nil, nil)
	if len(damages) > 0 || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a broken download: got %v and the damage %v", err, damages)
	}

	empty := &objectstest.Memory{}
	for _, want := range []error{archive.ErrEmpty, io.ErrClosedPipe} {
		if _, err := archive.Open(t.Context(), empty, s.key.Trusted()); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		empty.Fail(io.ErrClosedPipe)
	}
}

// FuzzSegment takes its input as a stored segment, as an unpacked one, and as an export that the key has signed.
func FuzzSegment(f *testing.F) {
	s := newSample(f)
	original := s.content()
	f.Add(s.read(middleName))
	f.Add([]byte(original.String()))
	f.Add([]byte(original.export))

	f.Fuzz(func(t *testing.T, data []byte) {
		load := func() *archive.Segment {
			segment, err := archive.Load(t.Context(), s.store, s.key.Trusted(), "second", 2)
			if err != nil && !archive.Unusable(err) {
				t.Errorf("%v is not reported as damage", err)
			}
			return segment
		}
		for _, stored := range [][]byte{data, zipped(string(data))} {
			s.store.Replace(middleName, stored)
			if got := load(); got != nil && !bytes.Equal(got.Last().Data, refund(20, 900).Data) {
				t.Errorf("a segment that was never signed verifies: %+v", got)
			}
		}

		s.sign(string(data))
		if got := load(); got != nil && got.Last().Seq != got.Header.Streams[0].Last {
			t.Errorf("the header does not describe the events: %+v", got)
		}
	})
}

func BenchmarkLoad(b *testing.B) {
	const count = 10_000

	s := newSample(b)
	var messages []events.Message
	for i := range uint64(count) {
		messages = append(messages, refund(i+1, 900))
	}
	archivetest.Write(b, s.store, s.key, "large", subjects, messages)
	for b.Loop() {
		must(archive.Load(b.Context(), s.store, s.key.Trusted(), "large", 1))
	}
	b.ReportMetric(float64(count*b.N)/b.Elapsed().Seconds(), "events/s")
}
