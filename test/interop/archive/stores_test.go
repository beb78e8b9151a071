package archive_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// stores are where a fleet keeps its archive and its backups.
type stores struct {
	archive, backups string
	s3               objectstore.S3 // zero for folders

	empty  func(name string) (location string) // makes a further store
	outage func() (end func())                 // of the archive's store
}

func (s stores) flags() []string {
	if s.s3.URL == "" {
		return nil
	}
	return []string{"--s3-url", s.s3.URL, "--s3-region", s.s3.Region, "--s3-credentials-file", s.s3.CredentialsFile}
}

// folders has an outage in which the folder is gone, as on a lost mount.
func folders(s site) stores {
	empty := func(name string) string {
		s.Check(os.Mkdir(s.Path(name), 0o700))
		return s.Path(name)
	}
	return stores{archive: empty("evidence"), backups: empty("backups"), empty: empty, outage: func() func() {
		s.Check(os.Rename(s.Path("evidence"), s.Path("away")))
		return func() { s.Check(os.Rename(s.Path("away"), s.Path("evidence"))) }
	}}
}

const (
	accessKey = "trial"
	secretKey = "not-a-secret-of-anybody"
	region    = "us-east-1"

	lockedBucket = "evidence"
	lockedPrefix = "shop/"
)

// startSeaweedFS returns the address of its S3 service. All its parts listen on loopback.
func startSeaweedFS(s site) string {
	weed := os.Getenv("WEED")
	if weed == "" {
		s.T.Skip("this needs SeaweedFS: run `make interop ONLY=archive`")
	}
	s.Write("s3.json", fmt.Sprintf(`{"identities": [{"name": "trial", "credentials": [{"accessKey": %q, "secretKey": %q}],
		"actions": ["Admin", "Read", "Write", "List"]}]}`, accessKey, secretKey))
	s.Check(os.Mkdir(s.Path("weed"), 0o700))
	args := strings.Fields(`server -dir=weed -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none
		-master.volumeSizeLimitMB=64 -volume.max=64 -s3 -s3.config=s3.json -s3.port.iceberg=0
		-filer.localSocket=filer.sock -s3.localSocket=s3.sock`)

	ports := strings.Fields("s3.port s3.port.grpc master.port master.port.grpc volume.port volume.port.grpc filer.port filer.port.grpc")
	addrs := s.FreeAddrs(len(ports))
	for i, name := range ports {
		_, port, err := net.SplitHostPort(addrs[i])
		s.Check(err)
		args = append(args, "-"+name+"="+port)
	}
	launcher.Run(s.T, s.Command(weed, args...), 15)

	return addrs[0]
}

// buckets puts the archive under object lock. Nodes reach the service through a proxy, which plays the outage.
func buckets(s site, addr string) (stores, *minio.Client) {
	ctx := s.T.Context()
	owner, err := minio.New(addr, &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, ""), Region: region})
	s.Check(err)
	s.Until("SeaweedFS answers", func() error { return owner.MakeBucket(ctx, "plain", minio.MakeBucketOptions{}) })
	s.Check(owner.MakeBucket(ctx, lockedBucket, minio.MakeBucketOptions{ObjectLocking: true}))
	s.Check(owner.SetObjectLockConfig(ctx, lockedBucket, new(minio.Compliance), new(uint(1)), new(minio.Days)))
	s.Write("s3.keys", "AWS_ACCESS_KEY_ID="+accessKey+"\nAWS_SECRET_ACCESS_KEY="+secretKey+"\n")

	var down atomic.Bool
	service := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		service.ServeHTTP(w, r)
	}))
	s.T.Cleanup(proxy.Close)

	return stores{
		archive: "s3://" + lockedBucket + "/" + lockedPrefix, backups: "s3://plain/backups",
		s3:    objectstore.S3{URL: proxy.URL, Region: region, CredentialsFile: s.Path("s3.keys")},
		empty: func(name string) string { return "s3://plain/" + name },
		outage: func() func() {
			down.Store(true)
			return func() { down.Store(false) }
		},
	}, owner
}

// contents holds the objects of a store by name.
type contents map[string][]byte

func (f *fleet) download(location string) contents {
	store, err := objectstore.New(location, f.stores.s3)
	f.Check(err)
	listed, err := store.List(f.T.Context(), "")
	f.Check(err)

	all := contents{}
	for _, object := range listed {
		r, err := store.Open(f.T.Context(), object.Name)
		f.Check(err)
		all[object.Name], err = io.ReadAll(r)
		f.Check(err)
		f.Check(r.Close())
	}

	return all
}

func (f *fleet) upload(location string, all contents) {
	store, err := objectstore.New(location, f.stores.s3)
	f.Check(err)
	for name, data := range all {
		f.Check(store.Create(f.T.Context(), name, bytes.NewReader(data)))
	}
}

func (s site) unpack(packed io.Reader) string {
	r, err := gzip.NewReader(packed)
	s.Check(err)
	text, err := io.ReadAll(r)
	s.Check(err)
	return string(text)
}

func (s site) pack(text string) []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := io.WriteString(w, text)
	s.Check(err)
	s.Check(w.Close())
	return packed.Bytes()
}
