package nodeconfig

import (
	"fmt"
	"io"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// ArchiveSection lets this node write the fleet's archive.
type ArchiveSection struct {
	Store   string // a folder or s3://BUCKET/PREFIX; "" for none
	KeyFile string // signs the segments
	Tick    time.Duration
}

// BackupSection lets this node take the fleet's scheduled backups.
type BackupSection struct {
	Store      string   // a folder or s3://BUCKET/PREFIX; "" for none
	Recipients []string // public keys of age
	Tick       time.Duration
	Keep       int // how many backups stay
}

// S3Section says how to reach the stores that are buckets.
type S3Section struct {
	URL             string
	Region          string
	CredentialsFile string
}

const (
	maxKeptBackups = 100_000
	// maxArchiveTick is the time after which even an idle fleet owes a segment.
	maxArchiveTick = time.Hour
)

func (k *check) stores() {
	k.archive()
	k.backup()

	archive, hasArchive := k.location("archive.store", k.c.Archive.Store)
	backups, hasBackups := k.location("backup.store", k.c.Backup.Store)
	if hasArchive && hasBackups && archive.Overlaps(backups) {
		k.refuse("backup.store", "overlaps archive.store: backups must be deleted in time, and the archive must never be",
			"give each its own folder or bucket", "archive.store")
	}
	k.s3(archive.Bucket != "" || backups.Bucket != "")
}

func (k *check) location(path, store string) (_ objectstore.Location, ok bool) {
	at, err := objectstore.ParseLocation(store)
	if err != nil && store != "" {
		message, fix, _ := strings.Cut(err.Error(), "; ")
		k.refuse(path, message, fix)
	}
	return at, err == nil
}

func (k *check) archive() {
	a := k.c.Archive
	switch {
	case a.Store != "" && a.KeyFile == "":
		k.refuse("archive.key_file", "is missing beside archive.store", "make a key with `tenure archive keygen --file archive.key`, and name that file")
	case a.Store == "" && a.KeyFile != "":
		k.refuse("archive.store", "is missing beside archive.key_file", "write a folder or s3://BUCKET/PREFIX")
	}
	if a.Tick < time.Second || a.Tick > maxArchiveTick {
		k.refuse("archive.tick", strictyaml.ShortDuration(a.Tick)+" is outside 1s to 1h", "write 1m")
	}
}

func (k *check) backup() {
	b := k.c.Backup
	switch {
	case b.Store != "":
		k.recipients(b.Recipients)
	case len(b.Recipients) > 0:
		k.refuse("backup.store", "is missing beside backup.recipients", "write a folder or s3://BUCKET/PREFIX")
	}
	if b.Tick < time.Second {
		k.refuse("backup.tick", strictyaml.ShortDuration(b.Tick)+" is less than 1s", "write 1h")
	}
	k.between("backup.keep", b.Keep, 1, maxKeptBackups)
}

// recipients quotes no value, since it may be the private key.
func (k *check) recipients(keys []string) {
	const path = "backup.recipients"
	const fix = "write the public key that `age-keygen -o backup.key` prints, which begins with age1"
	if len(keys) == 0 {
		k.refuse(path, "is missing beside backup.store", fix)
		return
	}

	var recipients []age.Recipient
	for i, key := range keys {
		parsed, err := age.ParseRecipients(strings.NewReader(key)) //nolint:staticcheck // Debian's age-keygen makes X25519 keys
		if err != nil {
			k.refuse(path, fmt.Sprintf("value %d is not a public key of age", i+1), fix)
			return
		}
		recipients = append(recipients, parsed...)
	}
	if _, err := age.Encrypt(io.Discard, recipients...); err != nil {
		k.refuse(path, err.Error(), "list keys of one kind")
	}
}

// s3 accepts a section that no store needs, since `backup restore --archive` uses it too.
func (k *check) s3(needed bool) {
	s := k.c.S3
	const fix = "write the server's address alone, such as https://s3.eu-west-1.amazonaws.com"
	switch _, err := objectstore.ParseServer(s.URL); {
	case s.URL == "" && needed:
		k.refuse("s3.url", "is missing, and a store is a bucket", fix)
	case s.URL != "" && err != nil:
		k.refuse("s3.url", strictyaml.Quote(redact(s.URL))+" is not the URL of an S3 server", fix)
	}
	if s.CredentialsFile == "" && needed {
		k.refuse("s3.credentials_file", "is missing, and a store is a bucket", "name a file that sets AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
}
