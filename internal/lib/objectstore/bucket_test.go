package objectstore_test

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// TestRealBucket needs an S3 server on which it may make buckets; `make interop` starts one.
func TestRealBucket(t *testing.T) {
	s3 := objectstore.S3{URL: os.Getenv("TENURE_TEST_S3_URL"), CredentialsFile: os.Getenv("TENURE_TEST_S3_CREDENTIALS_FILE")}
	if s3.URL == "" {
		t.Skip("set TENURE_TEST_S3_URL and TENURE_TEST_S3_CREDENTIALS_FILE")
	}
	client := must(objectstore.Client(s3))

	for kind, locking := range map[string]bool{"plain": false, "versioned": true} {
		t.Run(kind, func(t *testing.T) {
			bucket := kind + "-" + strings.ToLower(rand.Text())
			store := must(objectstore.New("s3://"+bucket+"/shop/", s3))
			if _, err := store.List(t.Context(), ""); err == nil {
				t.Error("a bucket that does not exist is listed as empty")
			}
			expect(t, client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{ObjectLocking: locking}), nil)
			expect(t, create(t, must(objectstore.New("s3://"+bucket, s3)), "shop-2/a", "of a neighbour"), nil)

			contract(t, store)
			t.Run("in parts", func(t *testing.T) { testWhole(t, store, objectstore.AtomicSize+1000) })
			if locking {
				t.Run("covered", func(t *testing.T) { testCovered(t, store, client, bucket) })
			}
		})
	}
}

// testCovered covers an object with a newer version and a delete marker, as object lock allows.
func testCovered(t *testing.T, store objectstore.Store, client *minio.Client, bucket string) {
	expect(t, create(t, store, "covered", "900"), nil)
	must(client.PutObject(t.Context(), bucket, "shop/covered", strings.NewReader("9"), 1, minio.PutObjectOptions{SendContentMd5: true}))
	expect(t, client.RemoveObject(t.Context(), bucket, "shop/covered", minio.RemoveObjectOptions{}), nil)

	expectText(t, store, "covered", "900")
	expectList(t, store, "covered", objectstore.Object{Name: "covered", Size: 3})
	expect(t, create(t, store, "covered", "1"), objectstore.ErrExists)
	expect(t, store.Delete(t.Context(), "covered"), nil)
	expectAbsent(t, store, "covered")
}

// scripted returns a bucket whose server answers as serve does, and its file of credentials.
func scripted(t *testing.T, serve http.HandlerFunc) (_ objectstore.Store, keys string) {
	server := httptest.NewServer(serve)
	t.Cleanup(server.Close)
	keys = filepath.Join(t.TempDir(), "s3.keys")
	os.WriteFile(keys, []byte("AWS_ACCESS_KEY_ID=first\nAWS_SECRET_ACCESS_KEY=secret\n"), 0o600)
	return must(objectstore.New("s3://evidence", objectstore.S3{URL: server.URL + "/", CredentialsFile: keys})), keys
}

func TestServerMustHonourTheCondition(t *testing.T) {
	for _, honours := range []bool{true, false} {
		store, _ := scripted(t, func(w http.ResponseWriter, r *http.Request) {
			if honours && r.Header.Get("If-None-Match") == "*" && r.Header.Get("Content-Md5") != "" {
				w.WriteHeader(http.StatusPreconditionFailed)
			}
		})
		if err := objectstore.CheckCreateOnly(t.Context(), store); (err == nil) != honours {
			t.Errorf("the server honours it: %t; got %v", honours, err)
		}
	}
}

func TestBucketReadsTheOldestVersion(t *testing.T) {
	store, _ := scripted(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("versions") {
			io.WriteString(w, `<ListVersionsResult>
				<DeleteMarker><Key>a</Key><VersionId>marker</VersionId></DeleteMarker>
				<Version><Key>a</Key><VersionId>second</VersionId><Size>6</Size></Version>
				<Version><Key>a</Key><VersionId>first</VersionId><Size>5</Size></Version>
				<Version><Key>a/</Key><VersionId>folder</VersionId></Version>
			</ListVersionsResult>`)
			return
		}
		w.Header().Set("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT")
		io.WriteString(w, r.URL.Query().Get("versionId"))
	})
	expectText(t, store, "a", "first")
	expectList(t, store, "", objectstore.Object{Name: "a", Size: 5})
	expect(t, create(t, store, "a", "third"), objectstore.ErrExists)
}

func TestServerWithoutVersionsAndReplacedKeys(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "second")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store, keys := scripted(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.Contains(r.Header.Get("Authorization"), "Credential=second/"):
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Query().Has("versions"):
			w.WriteHeader(http.StatusNotImplemented)
		default:
			io.WriteString(w, "<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>")
		}
	})
	if _, err := store.Open(t.Context(), "a"); !strings.Contains(fmt.Sprint(err), "read s3://evidence/a: Access Denied") {
		t.Errorf("with the wrong key in the file: %v", err)
	}

	os.WriteFile(keys, []byte("AWS_ACCESS_KEY_ID=second\nAWS_SECRET_ACCESS_KEY=secret\n"), 0o600)
	expectList(t, store, "", objectstore.Object{Name: "a", Size: 1})
}

var credentialFiles = map[string]string{
	"AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=se/cret=":                                                       "id se/cret=  <nil>",
	"\ufeffexport AWS_ACCESS_KEY_ID='id' # ours\r\n\r\n# AWS_ACCESS_KEY_ID=old\rAWS_SECRET_ACCESS_KEY=\"s\"\r\n": "id s  <nil>",
	"[shop]\naws_access_key_id = id\naws_secret_access_key = s\naws_session_token = t\nregion = eu-1\n":          "id s t <nil>",
	"[a]\naws_access_key_id = id\naws_secret_access_key = s\n[b]\naws_access_key_id = other\n":                   "keep one profile",
	"AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=\n":                                                             "write the two lines",
	"id:secret": "write the two lines",

	"\xff\xfeA\x00W\x00S\x00": "UTF-16",
	"\x00A\x00W\x00S":         "UTF-16",
}

func TestCredentials(t *testing.T) {
	for text, want := range credentialFiles {
		keys, err := objectstore.ParseCredentials(text)
		if got := fmt.Sprintln(keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, err); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// Empty keys would make requests anonymous.
func FuzzCredentials(f *testing.F) {
	for text := range credentialFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := objectstore.ParseCredentials(text)
		if whole := keys.AccessKeyID != "" && keys.SecretAccessKey != ""; whole != (err == nil) {
			t.Errorf("got %+v and %v", keys, err)
		}
	})
}

func FuzzLocation(f *testing.F) {
	for _, text := range []string{"s3://shop", "S3://shop//a/b/", "s3://shop/a/../b", "s3://", "archive"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, err := objectstore.ParseLocation(text)
		if err != nil || at.Bucket == "" {
			return
		}
		if again, err := objectstore.ParseLocation("s3://" + at.Bucket + "/" + at.Path); again != at || !at.Overlaps(again) {
			t.Errorf("%+v became %+v, %v", at, again, err)
		}
	})
}
