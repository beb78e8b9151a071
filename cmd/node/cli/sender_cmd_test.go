package cli

import (
	"archive/zip"
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func archiveWith(t *testing.T, summary string) string {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	f, err := w.Create(finder.SummaryFile)
	if err != nil {
		t.Fatal(err)
	}
	f.Write([]byte(summary))
	w.Close()
	return out.String()
}

func TestSenderCommands(t *testing.T) {
	const blocked = `{"digest":"d1","blocked":true,"by":"ada","at":"2030-01-02T03:04:05Z"}`
	for name, tc := range map[string]struct {
		args   string
		status int
		body   string
		code   int
		want   string
		writes bool
	}{
		"block":      {"block spam", 200, `{"data":{"block":` + blocked + `}}`, exitcode.Fine, "since 2030-01-02T03:04:05Z, by ada", false},
		"unblock":    {"unblock spam", 200, `{"data":{"block":{"digest":"d1"}}}`, exitcode.Fine, "blocked  no", false},
		"ls":         {"ls", 200, `{"data":{"senderBlocks":[` + blocked + `]}}`, exitcode.Fine, "d1", false},
		"export":     {"export kim -f FILE", 200, archiveWith(t, `{"shared":{"jobs":2}}`), exitcode.Fine, "shared, so left out  jobs 2", true},
		"a stranger": {"export kim -f FILE", 200, archiveWith(t, `{}`), exitcode.Fine, "nothing matched the sender kim", true},
		"no archive": {"export kim -f FILE", 200, "<html>", exitcode.Failed, "not a whole archive", false},
		"refused":    {"export kim -f FILE", 400, `{"errors":[{"message":"kim is a seat","extensions":{"code":"BAD_REQUEST"}}]}`, exitcode.Failed, "kim is a seat", false},
		"to stdout":  {"export kim -f -", 200, "", exitcode.Usage, "name a file", false},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(tc.status)
			w.Write([]byte(tc.body))
		}))
		t.Cleanup(node.Close)
		file := filepath.Join(t.TempDir(), "kim.zip")
		var out bytes.Buffer
		code := program().run(t.Context(), strings.Fields("--addr "+node.URL+" sender "+strings.Replace(tc.args, "FILE", file, 1)), strings.NewReader(""), &out, &out)
		if _, err := os.Stat(file); code != tc.code || !strings.Contains(out.String(), tc.want) || (err == nil) != tc.writes {
			t.Errorf("%s: exit code %d, and the file: %v\n%s", name, code, err, out.String())
		}
	}
}
