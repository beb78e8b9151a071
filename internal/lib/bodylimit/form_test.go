package bodylimit_test

import (
	"bytes"
	"errors"
	"io"
	"mime/multipart"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

const end = "--b--\r\n"

func file(name, content string) string {
	return "--b\r\nContent-Disposition: form-data; name=f; filename=" + name + "\r\n\r\n" + content + "\r\n"
}

// contents reads a form to its end, or to its first error.
func contents(body io.Reader) (all []string, _ error) {
	for form := bodylimit.NewForm(body, "b"); ; {
		part, err := form.Next()
		if err == io.EOF { //nolint:errorlint // a wrapped EOF is a form that was cut off
			return all, nil
		}
		if err != nil {
			return all, err
		}
		content, err := io.ReadAll(part)
		if err != nil {
			return all, err
		}
		all = append(all, string(content))
	}
}

func TestALongHeaderIsNotRead(t *testing.T) {
	long := strings.Repeat("a", 1<<20)
	for name, form := range map[string]string{
		"first":    file(long, "x") + end,
		"later":    file("a", "x") + file(long, "x") + end,
		"many":     "--b\r\n" + strings.Repeat("A: b\r\n", 9000) + "\r\nx\r\n" + end,
		"folded":   "--b\r\nA: b\r\n" + strings.Repeat(" c\r\n", 1<<18) + "\r\nx\r\n" + end,
		"preamble": strings.Repeat("x\r\n", 1<<18) + file("a", "x") + end,
	} {
		body := strings.NewReader(form)
		_, err := contents(body)
		if read := len(form) - body.Len(); !errors.Is(err, bodylimit.ErrLongHeader) || errors.Is(err, bodylimit.ErrBrokenForm) || read > 2*bodylimit.MaxHeader {
			t.Errorf("%s: got %v after %d bytes", name, err, read)
		}
	}
	got, err := contents(strings.NewReader(strings.Repeat(file(long[:bodylimit.MaxHeader-100], long), 3) + end))
	if err != nil || !slices.Equal(got, []string{long, long, long}) {
		t.Errorf("headers within the limit: %d files, %v", len(got), err)
	}
}

func TestAFormThatIsCutOffIsBroken(t *testing.T) {
	whole := file("a", "one") + file("b", "two") + "--b--"
	for _, reader := range []func(io.Reader) io.Reader{iotest.DataErrReader, iotest.OneByteReader} {
		for n := range len(whole) {
			if got, err := contents(reader(strings.NewReader(whole[:n]))); !errors.Is(err, bodylimit.ErrBrokenForm) {
				t.Errorf("%q: got %q, %v", whole[:n], got, err)
			}
		}
		for _, form := range []string{whole, whole + "\r\n", whole + "\r\nan epilogue", strings.ReplaceAll(whole, "\r", "")} {
			if got, err := contents(reader(strings.NewReader(form))); err != nil || !slices.Equal(got, []string{"one", "two"}) {
				t.Errorf("%q: got %q, %v", form, got, err)
			}
		}
	}
}

func TestAMalformedHeaderIsNotTheEndOfAForm(t *testing.T) {
	if got, err := contents(strings.NewReader(file("a", "one") + "--b\r\nno colon\r\n\r\ntwo\r\n" + end)); !errors.Is(err, bodylimit.ErrBrokenForm) {
		t.Errorf("got %q, %v", got, err)
	}
}

// FuzzForm: a form that is accepted has the parts that package multipart finds.
func FuzzForm(f *testing.F) {
	f.Add([]byte(file("a", "one") + file("b", "") + end))
	f.Add([]byte("--b\r\nA: b"))
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := contents(bytes.NewReader(body))
		if err != nil {
			if !errors.Is(err, bodylimit.ErrBrokenForm) && !errors.Is(err, bodylimit.ErrLongHeader) {
				t.Fatalf("the error is %v", err)
			}
			return
		}
		var want []string
		parts := multipart.NewReader(bytes.NewReader(body), "b")
		for part, err := parts.NextPart(); err == nil; part, err = parts.NextPart() {
			content, _ := io.ReadAll(part)
			want = append(want, string(content))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
