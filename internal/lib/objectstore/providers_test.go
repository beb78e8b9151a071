package objectstore_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

const (
	google    = "https://storage.googleapis.com"
	backblaze = "https://s3.us-west-004.backblazeb2.com"
)

// provider stands in for a hosted service. It answers in memory, since minio-go acts on the service's real name.
type provider struct {
	format      string // of the answer to a request for versions: "s3", "google", or "" for 501
	noCondition bool   // whether If-None-Match gets 501; otherwise it is ignored
	versioning  string // the bucket's setting
	denial      int    // the status of the request for that setting, if it fails

	host   string // of the last request
	live   map[string][]byte
	parts  [][]byte // of the open upload
	hidden int      // deleted objects that stay as old versions
}

func (p *provider) at(t *testing.T, url string) objectstore.Store {
	keys := filepath.Join(t.TempDir(), "s3.keys")
	expect(t, os.WriteFile(keys, []byte("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\n"), 0o600), nil)
	p.live = map[string][]byte{}
	return must(objectstore.BucketOver(p, "backups", objectstore.S3{URL: url, CredentialsFile: keys}))
}

func (p *provider) RoundTrip(r *http.Request) (*http.Response, error) {
	p.host = r.URL.Host
	w := httptest.NewRecorder()
	if strings.HasSuffix(r.URL.Path, "/") {
		p.serveBucket(w, r)
	} else {
		p.serveObject(w, r, path.Base(r.URL.Path))
	}

	response := w.Result()
	response.Request = r

	return response, nil
}

func (p *provider) serveBucket(w http.ResponseWriter, r *http.Request) {
	list := func(root, head, entry string) {
		fmt.Fprintf(w, "<%s><Name>backups</Name><Prefix/>%s<IsTruncated>false</IsTruncated>", root, head)
		for key, data := range p.live {
			fmt.Fprintf(w, entry, key, len(data))
		}
		fmt.Fprintf(w, "</%s>", root)
	}

	switch query := r.URL.Query(); {
	case query.Has("versioning") && p.denial != 0:
		w.WriteHeader(p.denial)
	case query.Has("versioning"):
		fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>", p.versioning)
	case !query.Has("versions"):
		list("ListBucketResult", "", "<Contents><Key>%s</Key><Size>%d</Size></Contents>")
	case p.format == "google":
		list("ListBucketResult", "<Marker/><GenerationMarker/>", "<Version><Key>%s</Key><Generation>7</Generation><Size>%d</Size></Version>")
	case p.format == "s3":
		list("ListVersionsResult", "", "<Version><Key>%s</Key><VersionId>7</VersionId><Size>%d</Size></Version>")
	default:
		w.WriteHeader(http.StatusNotImplemented)
	}
}

func (p *provider) serveObject(w http.ResponseWriter, r *http.Request, key string) {
	query := r.URL.Query()
	switch {
	case p.noCondition && r.Header.Get("If-None-Match") != "":
		w.WriteHeader(http.StatusNotImplemented)
	case r.Method == http.MethodPut && r.Header.Get("Content-Md5") == "":
		w.WriteHeader(http.StatusBadRequest)
	case query.Has("uploads"):
		io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case query.Has("partNumber"):
		p.parts = append(p.parts, must(io.ReadAll(r.Body)))
	case r.Method == http.MethodPost:
		p.live[key] = bytes.Join(p.parts[:bytes.Count(must(io.ReadAll(r.Body)), []byte("<Part>"))], nil)
		io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>backups</Bucket></CompleteMultipartUploadResult>")
	case query.Has("uploadId"):
		p.parts = nil
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodPut:
		p.live[key] = must(io.ReadAll(r.Body))
	case r.Method == http.MethodDelete:
		if p.versioning == "Enabled" && query.Get("versionId") != "7" {
			p.hidden++
		}
		delete(p.live, key)
		w.WriteHeader(http.StatusNoContent)
	}
}

func TestProvidersThatHoldBackupsAndNoArchive(t *testing.T) {
	for url, p := range map[string]*provider{
		google:    {format: "google"},
		backblaze: {format: "s3", noCondition: true, versioning: "Enabled"},
	} {
		store := p.at(t, url)
		expect(t, store.CreateUnique(t.Context(), "a", strings.NewReader("xy")), nil)
		expectList(t, store, "", objectstore.Object{Name: "a", Size: 2})
		expect(t, store.Delete(t.Context(), "a"), nil)
		if len(p.live)+p.hidden > 0 {
			t.Errorf("%s still has the backup", url)
		}

		if err := objectstore.CheckCreateOnly(t.Context(), store); !strings.Contains(fmt.Sprint(err), "can hold backups, but no archive") {
			t.Errorf("%s as an archive: got %v", url, err)
		}
	}
}

func TestLargeBackupAtGoogle(t *testing.T) {
	p := &provider{format: "google"}
	store := p.at(t, google)
	data := bytes.Repeat([]byte("0123456"), objectstore.AtomicSize/7+100)

	cut := io.MultiReader(bytes.NewReader(data), iotest.ErrReader(io.ErrUnexpectedEOF))
	expect(t, store.CreateUnique(t.Context(), "a", cut), io.ErrUnexpectedEOF)
	if len(p.live)+len(p.parts) > 0 {
		t.Fatalf("a failed upload left %d objects and %d parts", len(p.live), len(p.parts))
	}

	expect(t, store.CreateUnique(t.Context(), "a", bytes.NewReader(data)), nil)
	if !bytes.Equal(p.live["a"], data) || len(p.parts) != 2 {
		t.Errorf("got %d bytes in %d parts, want %d in 2", len(p.live["a"]), len(p.parts), len(data))
	}
}

func TestDeletionLeavesNoUnlistedVersion(t *testing.T) {
	for _, c := range []struct {
		provider
		want string
	}{
		{provider{format: "google", versioning: "Enabled"}, "turn off the bucket's versioning"},
		{provider{format: "google", versioning: "Enabled", denial: http.StatusForbidden}, "storage.buckets.get"},
		{provider{format: "google", versioning: "Suspended"}, "<nil>"},
		{provider{versioning: "Enabled"}, "turn off the bucket's versioning"},
		{provider{denial: http.StatusBadRequest}, "cannot tell"},
		{provider{denial: http.StatusForbidden}, "<nil>"},
		{provider{denial: http.StatusNotImplemented}, "<nil>"},
		{provider{format: "s3", versioning: "Enabled", denial: http.StatusForbidden}, "<nil>"},
	} {
		store := c.at(t, google)
		c.live["a"] = nil
		err := store.Delete(t.Context(), "a")

		_, stays := c.live["a"]
		if !strings.Contains(fmt.Sprint(err), c.want) || stays != (err != nil) || c.hidden > 0 {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAWSIsAskedAtTheHostOfTheURL(t *testing.T) {
	for _, host := range []string{
		"s3.eu-west-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com", "s3.us-east-1.amazonaws.com",
		"s3-fips.us-east-2.amazonaws.com", "bucket.vpce-1a2b-3c.s3.eu-west-1.vpce.amazonaws.com",
	} {
		p := &provider{format: "s3"}
		expectList(t, p.at(t, "https://"+host), "")
		if strings.TrimPrefix(p.host, "backups.") != host {
			t.Errorf("%s was asked instead of %s", p.host, host)
		}
	}
}
