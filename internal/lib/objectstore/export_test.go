package objectstore

import (
	"net/http"

	"github.com/minio/minio-go/v7"
)

var ParseCredentials = parseCredentials

func Client(s3 S3) (*minio.Client, error) { return s3.client(nil) }

// BucketOver returns a bucket whose requests all go to transport.
func BucketOver(transport http.RoundTripper, name string, s3 S3) (Store, error) {
	client, err := s3.client(transport)
	return &bucket{client: client, name: name}, err
}
