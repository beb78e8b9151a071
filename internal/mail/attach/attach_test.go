package attach_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

func newStore(t *testing.T) *attach.Store {
	t.Helper()
	m, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute, Replicas: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() })
	return &attach.Store{
		Blobs: &blob.Store{Broker: m},
	}
}

func newMail(id string) events.Mail {
	return events.Mail{Handle: "desk", Mailbox: events.Inbox, Type: events.TaskAssigned, ID: id, Sender: "web:ada", Data: []byte("{}")}
}

// add returns the file as the mail lists it.
func add(t *testing.T, s *attach.Store, mail *events.Mail, name, mediaType string, r io.Reader) events.Attachment {
	t.Helper()
	if err := s.Add(t.Context(), mail, name, mediaType, r); err != nil {
		t.Fatal(err)
	}
	return mail.Attachments[len(mail.Attachments)-1]
}

// delivered returns mail as its seat reads it.
func delivered(t *testing.T, mail events.Mail) events.Mail {
	t.Helper()
	subjects, _ := events.NewSubjects("acme")
	w, err := events.EncodeMail(subjects, mail, "1")
	if err == nil {
		mail, err = events.DecodeMail(subjects, events.Message{Subject: w.Subject, Header: w.Header, Data: w.Data})
	}
	if err != nil {
		t.Fatal(err)
	}
	return mail
}

type endless struct{ read int }

func (e *endless) Read(b []byte) (int, error) { e.read += len(b); return len(b), nil }

func TestLimits(t *testing.T) {
	s := newStore(t)
	mail := newMail("m")
	source := &endless{}
	if a := add(t, s, &mail, "endless", "", source); a.LeftOut != attach.TooLarge || source.read > attach.MaxBytes+1 {
		t.Errorf("after %d bytes: %+v", source.read, a)
	}
	if a := add(t, s, &mail, "largest", "", io.LimitReader(source, attach.MaxBytes)); a.LeftOut != "" || a.Bytes != attach.MaxBytes {
		t.Errorf("the largest file: %+v", a)
	}
	s.Blobs.Limit = func() int64 { return attach.MaxBytes + 1<<20 }
	if a := add(t, s, &mail, "full", "", io.LimitReader(source, 2<<20)); a.LeftOut != attach.NoRoom {
		t.Errorf("past the total: %+v", a)
	}
	for i := range attach.MaxFiles - 1 {
		if a := add(t, s, &mail, "small", "", strings.NewReader(fmt.Sprint(i))); a.LeftOut != "" {
			t.Errorf("file %d: %+v", i+2, a)
		}
	}
	unread := iotest.ErrReader(errors.New("it was read"))
	if a := add(t, s, &mail, "eleventh", "", unread); a.LeftOut != attach.TooMany {
		t.Errorf("the eleventh: %+v", a)
	}
	for range 5000 {
		add(t, s, &mail, strings.Repeat("<", 1000), "", unread)
	}
	if err := attach.Refused(delivered(t, mail)); len(mail.Attachments) > 31 || !strings.Contains(fmt.Sprint(err), `"eleventh" was not accepted`) {
		t.Errorf("%d files are listed, and the sender is told %.300v", len(mail.Attachments), err)
	}
	if other := newMail("n"); s.Add(t.Context(), &other, "broken", "", unread) == nil || other.Attachments != nil {
		t.Errorf("a file that could not be read is listed as %+v", other.Attachments)
	}
}

// A sender on NATS writes the list itself.
func TestAListReachesNoFileOfOtherMail(t *testing.T) {
	s := newStore(t)
	adas := newMail("ada's")
	bobs := newMail("bob's")
	file := add(t, s, &adas, "a.txt", "", strings.NewReader("secret"))
	if data, err := s.Read(t.Context(), "desk", delivered(t, adas).Attachments[0]); string(data) != "secret" || file.Scope != events.FilesOf(adas.Sender, adas.Conversation) {
		t.Fatalf("in scope %q, its own mail reads %q, %v", file.Scope, data, err)
	}
	if _, err := s.Read(t.Context(), "colleague", file); !errors.Is(err, events.ErrNotFound) {
		t.Errorf("another seat: %v", err)
	}
	file.Path = "/somewhere"
	bobs.Attachments = []events.Attachment{file}
	copied := delivered(t, bobs).Attachments[0]
	if _, err := s.Read(t.Context(), "desk", copied); !errors.Is(err, events.ErrNotFound) || copied.Path != "" {
		t.Errorf("other mail has %+v: %v", copied, err)
	}
}

func TestNamesAndTypes(t *testing.T) {
	s := newStore(t)
	for _, c := range [][5]string{ // name, type and content; name and type as listed
		{`C:\Users\Zoë\Rechnung Nr. 7.PDF`, "", "%PDF-1.4", "Rechnung Nr. 7.PDF", "application/pdf"},
		{"../../photo", "application/octet-stream", "\x89PNG\r\n\x1a\n", "photo", "image/png"},
		{"a\r\nb\u202e.csv", `Text/CSV; name="x`, "a,b", "a  b .csv", "text/csv"},
		{"..", "no type", "\x00", "file", "application/octet-stream"},
		{strings.Repeat("語", 300) + ".png", "", "", strings.Repeat("語", 65) + ".png", "image/png"},
	} {
		if a := add(t, s, new(newMail("m")), c[0], c[1], strings.NewReader(c[2])); a.Name != c[3] || a.Type != c[4] {
			t.Errorf("%q of type %q is listed as %q of type %q", c[0], c[1], a.Name, a.Type)
		}
	}
}

func FuzzCleanName(f *testing.F) {
	for _, name := range []string{"", "a/..", " . ", "\xff\x00", "-rf $(x).txt", strings.Repeat("é", 200) + ".tar.gz"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		got := attach.CleanName(name)
		if got == "" || got == "." || got == ".." || len(got) > 200 || !utf8.ValidString(got) || strings.ContainsAny(got, `/\`) || strings.ContainsFunc(got, unicode.IsControl) {
			t.Errorf("%q becomes %q", name, got)
		}
	})
}

func TestText(t *testing.T) {
	for _, data := range []string{"5 € für\r\n", "\xef\xbb\xbf5 € für\r\n", "\xff\xfe5\x00 \x00\xac\x20 \x00f\x00\xfc\x00r\x00\r\x00\n\x00"} {
		if got, ok := attach.Text([]byte(data), ""); !ok || got != "5 € für\r\n" {
			t.Errorf("%q is read as %q", data, got)
		}
	}
	if got, ok := attach.Text(append(bytes.Repeat([]byte("a"), 600), "PK\x03\x04\x00"...), ""); ok {
		t.Errorf("an archive is read as %q", got)
	}
	if got, ok := attach.Text([]byte("5 \x80 f\xfcr"), ""); ok {
		t.Errorf("text that is not UTF-8 is read as %q", got)
	}
}

func TestOnlyReadDelaysAFilesExpiry(t *testing.T) {
	for name, c := range map[string]struct {
		read    func(*attach.Store, context.Context, string, events.Attachment) ([]byte, error)
		expired int
	}{"Read": {(*attach.Store).Read, 0}, "Peek": {(*attach.Store).Peek, 1}} {
		synctest.Test(t, func(t *testing.T) {
			s := newStore(t)
			mail := newMail("m")
			add(t, s, &mail, "a.txt", "", strings.NewReader("a"))
			<-time.After(2 * time.Hour)
			if data, err := c.read(s, t.Context(), "desk", delivered(t, mail).Attachments[0]); string(data) != "a" {
				t.Fatalf("%s: %q, %v", name, data, err)
			}
			if n, err := s.Blobs.Expire(t.Context(), blob.Attachments, time.Hour, nil); n != c.expired || err != nil {
				t.Errorf("after %s, %d files expired: %v", name, n, err)
			}
		})
	}
}

func TestANilStoreLeavesFilesOut(t *testing.T) {
	if a := add(t, nil, new(newMail("m")), "a.txt", "", strings.NewReader("a")); a.LeftOut == "" {
		t.Errorf("got %+v", a)
	}
}

func TestAFileIsReadInItsDeclaredCharset(t *testing.T) {
	s := newStore(t)
	for _, c := range []struct{ mediaType, data, charset, want string }{
		{`text/csv; charset="Windows-1252"`, "5 \x80 f\xfcr", "Windows-1252", "5 € für"},
		{"text/plain; charset=Shift_JIS", "\x93\xfa\x96\x7b", "Shift_JIS", "日本"},
		{"text/csv; charset=iso-8859-1", "5 € für", "", "5 € für"},
		{"text/plain; charset=ISO-2022-JP", "\x1b$BF|K\\\x1b(B", "ISO-2022-JP", "日本"},
		{"text/plain; charset=iso-8859-1", "\x1b[32m✓ für", "", "\x1b[32m✓ für"},
		{"text/plain; charset=utf-16le", "\xc3\x80\n\x00", "utf-16le", "胃\n"},
		{"text/csv", "5 \x80 f\xfcr", "", ""},
		{"text/csv; charset=" + strings.Repeat("x", 41), "5 \x80 f\xfcr", "", ""},
	} {
		a := add(t, s, new(newMail("m")), "a.csv", c.mediaType, strings.NewReader(c.data))
		got, _ := attach.Text([]byte(c.data), a.Charset)
		if got != c.want || a.Charset != c.charset || strings.Contains(a.Type, ";") {
			t.Errorf("%s: %+v is read as %q, want %q", c.mediaType, a, got, c.want)
		}
	}
}
