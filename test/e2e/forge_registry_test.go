package e2e_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"sync"
	"testing"
)

// A registry serves one package, greeting, to go, npm and pip, at the paths of examples/coding/team.yaml.
type registry struct {
	url   string
	files map[string]string

	mu     sync.Mutex
	served map[string]int // by the file's extension
}

func startRegistry(t *testing.T) *registry {
	r := &registry{served: map[string]int{}}
	server := httptest.NewUnstartedServer(r)
	r.url = "http://" + server.Listener.Addr().String()

	const (
		module = "module packages.example/greeting\n\ngo 1.21\n"
		wheel  = "greeting-1.0.0-py3-none-any.whl"
	)
	packed := tarOf(map[string]string{
		"package/package.json": `{"name": "greeting", "version": "1.0.0"}`,
		"package/index.js":     "module.exports = 'hello'",
	})
	sum := sha512.Sum512([]byte(packed))

	r.files = map[string]string{
		"/go/packages.example/greeting/@v/v1.0.0.info": `{"Version": "v1.0.0"}`,
		"/go/packages.example/greeting/@v/v1.0.0.mod":  module,
		"/go/packages.example/greeting/@v/v1.0.0.zip": zipOf(map[string]string{
			"packages.example/greeting@v1.0.0/go.mod":      module,
			"packages.example/greeting@v1.0.0/greeting.go": "package greeting\n\nconst Text = \"hello\"\n",
		}),

		"/npm/greeting/-/greeting-1.0.0.tgz": packed,
		"/npm/greeting": fmt.Sprintf(`{"name": "greeting", "dist-tags": {"latest": "1.0.0"}, "versions": {"1.0.0": {"name": "greeting",
			"version": "1.0.0", "dist": {"tarball": "%s/npm/greeting/-/greeting-1.0.0.tgz", "integrity": "sha512-%s"}}}}`,
			r.url, base64.StdEncoding.EncodeToString(sum[:])),

		"/python/simple/greeting/": fmt.Sprintf(`<!DOCTYPE html><a href="/python/%s">%[1]s</a>`, wheel),
		"/python/" + wheel: zipOf(map[string]string{
			"greeting.py":                       "TEXT = 'hello'\n",
			"greeting-1.0.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: greeting\nVersion: 1.0.0\n",
			"greeting-1.0.0.dist-info/WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
			"greeting-1.0.0.dist-info/RECORD":   "",
		}),
	}

	server.Start()
	t.Cleanup(server.Close)

	return r
}

func (r *registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	file, found := r.files[req.URL.Path]
	if !found {
		http.NotFound(w, req)
		return
	}

	r.mu.Lock()
	r.served[path.Ext(req.URL.Path)]++
	r.mu.Unlock()

	w.Header().Set("Cache-Control", "public, max-age=86400")
	io.WriteString(w, file)
}

// take returns how many files with an extension were served since the last call.
func (r *registry) take(extension string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer delete(r.served, extension)

	return r.served[extension]
}

func zipOf(files map[string]string) string {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for name, content := range files {
		w, _ := archive.Create(name) // a buffer takes all
		io.WriteString(w, content)
	}
	archive.Close()

	return out.String()
}

func tarOf(files map[string]string) string {
	var out bytes.Buffer
	packed := gzip.NewWriter(&out)
	archive := tar.NewWriter(packed)
	for name, content := range files {
		archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))})
		io.WriteString(archive, content)
	}
	archive.Close()
	packed.Close()

	return out.String()
}
