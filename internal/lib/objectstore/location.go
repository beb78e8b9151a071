package objectstore

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// Location is where a store is.
type Location struct {
	Bucket string // empty for a folder
	Path   string // the folder, or the prefix in the bucket without slashes at its ends
}

// ParseLocation reads a folder's path or s3://BUCKET/PREFIX. An error says what is wrong and, after a semicolon, what to do.
func ParseLocation(text string) (Location, error) {
	scheme, rest, isURL := strings.Cut(text, "://")
	switch {
	case text == "":
		return Location{}, errors.New("no store is named; give a folder or s3://BUCKET/PREFIX")
	case !isURL:
		return Location{Path: text}, nil
	case !strings.EqualFold(scheme, "s3"):
		return Location{}, fmt.Errorf("a store cannot begin with %s://; give a folder or s3://BUCKET/PREFIX", scheme)
	}

	name, prefix, _ := strings.Cut(rest, "/")
	// The name is not quoted, since it may hold a password.
	if s3utils.CheckValidBucketName(name) != nil || strings.Contains(name, ":") {
		return Location{}, errors.New("the bucket's name is not valid; write s3://BUCKET/PREFIX, without the server's address")
	}
	prefix = strings.Trim(prefix, "/")
	if prefix != "" && checkName(prefix) != nil {
		return Location{}, fmt.Errorf("the prefix %q has a part that is empty, a dot or two dots; remove that part", prefix)
	}

	return Location{Bucket: name, Path: prefix}, nil
}

// Overlaps reports whether the two are the same store, or one lies inside the other.
func (l Location) Overlaps(other Location) bool {
	if l.Bucket != other.Bucket {
		return false
	}
	mine := l.resolved()
	theirs := other.resolved()
	return strings.HasPrefix(mine, theirs) || strings.HasPrefix(theirs, mine)
}

// resolved returns the path with a slash at its end. A folder that cannot be looked up is taken as it is spelt.
func (l Location) resolved() string {
	path := l.Path
	if l.Bucket != "" {
		return strings.TrimPrefix(path+"/", "/")
	}
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return strings.TrimSuffix(filepath.ToSlash(path), "/") + "/"
}
