package objectstore

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

// abortLimit bounds the removal of an upload that has failed.
const abortLimit = time.Minute

// put stores content with its checksum, which buckets with object lock require. The options hold only up to AtomicSize.
func (b *bucket) put(ctx context.Context, key string, content io.Reader, options minio.PutObjectOptions) error {
	head, err := io.ReadAll(io.LimitReader(content, AtomicSize+1))
	if err != nil {
		return err
	}
	if len(head) > AtomicSize {
		return b.putInParts(ctx, key, io.MultiReader(bytes.NewReader(head), content))
	}

	options.SendContentMd5 = true
	options.DisableMultipart = true // minio-go drops a condition from an upload in parts
	_, err = b.client.PutObject(ctx, b.name, key, bytes.NewReader(head), int64(len(head)), options)

	return err
}

// putInParts holds one part in memory at a time. S3 allows 10,000 of them, which is 312 GiB.
// PutObject is not used, because for Google it makes no parts, and refuses content of unknown size with a checksum.
func (b *bucket) putInParts(ctx context.Context, key string, content io.Reader) (err error) {
	core := minio.Core{Client: b.client}
	upload, err := core.NewMultipartUpload(ctx, b.name, key, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortLimit)
			defer cancel()
			_ = core.AbortMultipartUpload(ctx, b.name, key, upload) // the bucket's lifecycle rule removes what stays
		}
	}()

	var parts []minio.CompletePart
	data := bytes.NewBuffer(make([]byte, 0, AtomicSize+bytes.MinRead))
	for {
		data.Reset()
		size, err := data.ReadFrom(io.LimitReader(content, AtomicSize))
		if err != nil {
			return err
		}
		if size == 0 {
			break
		}

		sum := md5.Sum(data.Bytes())
		options := minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:])}
		part, err := core.PutObjectPart(ctx, b.name, key, upload, len(parts)+1, bytes.NewReader(data.Bytes()), size, options)
		if err != nil {
			return err
		}
		parts = append(parts, minio.CompletePart{PartNumber: part.PartNumber, ETag: part.ETag})
	}
	_, err = core.CompleteMultipartUpload(ctx, b.name, key, upload, parts, minio.PutObjectOptions{})

	return err
}
