package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// attempts is how often one request is tried.
const attempts = 3

// S3 says how to reach buckets. Credentials come from the file alone, never from the environment or a metadata service.
type S3 struct {
	URL             string // the server, as in https://s3.example.org
	Region          string // if empty, the one in an AWS server's name, or else us-east-1
	CredentialsFile string // has lines that set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
}

// client returns a client that uses transport, or the network if that is nil.
func (s S3) client(transport http.RoundTripper) (*minio.Client, error) {
	if s.URL == "" || s.CredentialsFile == "" {
		return nil, errors.New("a bucket needs --s3-url and --s3-credentials-file (s3.url and s3.credentials_file in a node file)")
	}
	server, err := ParseServer(s.URL)
	if err != nil {
		return nil, err
	}
	keys := credentialsFile(s.CredentialsFile)
	if _, err := keys.Retrieve(); err != nil {
		return nil, err
	}

	client, err := minio.New(server.Host, &minio.Options{
		Creds:      credentials.New(keys),
		Secure:     server.Scheme == "https",
		Region:     cmp.Or(s.Region, s3utils.GetRegionFromURL(*server), "us-east-1"),
		MaxRetries: attempts,
		Transport:  transport,
	})
	if err != nil {
		return nil, err
	}
	// minio-go would ask AWS at its dual-stack name, which private endpoints and proxies may not know.
	client.SetS3EnableDualstack(strings.Contains(server.Host, "dualstack."))

	return client, nil
}

// ParseServer reads the URL of an S3 server.
func ParseServer(text string) (*url.URL, error) {
	// The text is not quoted, since it may hold a password.
	invalid := errors.New("the S3 server's URL must look like https://s3.example.org, without a bucket, path or password")
	server, err := url.Parse(strings.TrimRight(text, "/"))
	switch {
	case err != nil || server.Hostname() == "":
		return nil, invalid
	case server.Scheme != "http" && server.Scheme != "https":
		return nil, invalid
	case *server != url.URL{Scheme: server.Scheme, Host: server.Host}:
		return nil, invalid
	}
	return server, nil
}

// credentialsFile is read for each request, so keys can be replaced while a node runs.
type credentialsFile string

func (credentialsFile) IsExpired() bool { return true }

func (f credentialsFile) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return f.Retrieve()
}

func (f credentialsFile) Retrieve() (credentials.Value, error) {
	text, err := os.ReadFile(string(f))
	if err != nil {
		return credentials.Value{}, fmt.Errorf("read the S3 credentials: %w", err)
	}
	keys, err := parseCredentials(string(text))
	if err != nil {
		return credentials.Value{}, fmt.Errorf("the S3 credentials in %s: %w", f, err)
	}
	return keys, nil
}

// parseCredentials reads an environment file, or an AWS credentials file with one profile. Its errors quote no value.
// minio-go's own reader is not used, because it runs the programs that a file names.
func parseCredentials(text string) (credentials.Value, error) {
	if strings.Contains(text, "\x00") {
		return credentials.Value{}, errors.New("the file has zero bytes, as UTF-16 does; save it as UTF-8")
	}

	keys := credentials.Value{SignerType: credentials.SignatureV4}
	fields := map[string]*string{
		"AWS_ACCESS_KEY_ID":     &keys.AccessKeyID,
		"AWS_SECRET_ACCESS_KEY": &keys.SecretAccessKey,
		"AWS_SESSION_TOKEN":     &keys.SessionToken,
	}

	for line := range strings.Lines(strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(text)) {
		name, value, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		name = strings.ToUpper(strings.TrimSpace(name))
		field := fields[name]
		if field == nil {
			continue
		}
		if *field != "" {
			return credentials.Value{}, fmt.Errorf("%s is set twice; keep one profile in the file", name)
		}
		// Keys have no spaces, so what follows one is a comment.
		if words := strings.Fields(value); len(words) > 0 {
			*field = strings.Trim(words[0], `"'`)
		}
	}
	if keys.AccessKeyID == "" || keys.SecretAccessKey == "" {
		return credentials.Value{}, errors.New("write the two lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=... into the file")
	}

	return keys, nil
}
