package nodeconfig_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestStores(t *testing.T) {
	t.Chdir(t.TempDir())
	os.Mkdir("a", 0o700)
	os.Symlink("a", "link")
	classic, _ := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	hybrid, _ := age.GenerateHybridIdentity()
	keys := strings.NewReplacer("PUBLIC", classic.Recipient().String(), "PRIVATE", classic.String(), "HYBRID", hybrid.Recipient().String())
	both := func(archive, backups string) string {
		return fmt.Sprintf("archive: {store: %s, key_file: k}\nbackup: {store: %s, recipients: [PUBLIC]}\n", archive, backups) +
			`s3: {url: "https://s3.example.org/", credentials_file: s3.keys}`
	}

	for _, c := range []struct{ file, want string }{
		{both("a", "ab"), "<nil>"},
		{both("s3://evidence/shop", "s3://backups/shop/"), "<nil>"},
		{both("s3://shop/a", "s3://shop/ab"), "<nil>"},
		{both("a", "./a/"), "overlaps archive.store"},
		{both("a", "link"), "overlaps archive.store"},
		{both("s3://shop/a/", "S3://shop/a"), "overlaps archive.store"},
		{both("s3://shop", "s3://shop/backups"), "overlaps archive.store"},
		{both("https://s3.example.org/shop", "b"), "cannot begin with https://"},
		{both("s3://me:PRIVATE@shop", "b"), "name is not valid"},
		{both("s3://shop/a/../b", "b"), "two dots"},
		{"archive: {store: a}", "tenure archive keygen"},
		{"archive: {key_file: k}", "is missing beside archive.key_file"},
		{"archive: {tick: 2h}", "outside 1s to 1h"},
		{"archive: {store: s3://shop, key_file: k}", "s3.url"},
		{"archive: {store: s3://shop, key_file: k}", "s3.credentials_file"},
		{"backup: {store: b}", "is missing beside backup.store"},
		{"backup: {recipients: [PUBLIC]}", "is missing beside backup.recipients"},
		{"backup: {store: b, recipients: [HYBRID]}", "<nil>"},
		{"backup: {store: b, recipients: [PUBLIC, PRIVATE]}", "value 2 is not a public key"},
		{"backup: {store: b, recipients: [PUBLIC, HYBRID]}", "keys of one kind"},
		{"backup: {keep: 0}", "0 is outside 1 to"},
		{"backup: {tick: 10ms}", "less than 1s"},
		{"s3: {url: s3.example.org}", "not the URL of an S3 server"},
		{"s3: {url: 'https://s3.example.org/bucket'}", "not the URL of an S3 server"},
		{"s3: {url: 'https://me:PRIVATE@s3.example.org'}", "not the URL of an S3 server"},
	} {
		place(t, "node.yaml", keys.Replace(c.file))
		_, _, err := nodeconfig.Load("node.yaml", nil, nil)
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "AGE-SECRET") {
			t.Errorf("%s: got %v, want %s", c.file, err, c.want)
		}
	}
}

func TestStoreInTheHomeFolder(t *testing.T) {
	c, _, err := nodeconfig.Load("", []string{"HOME=/home/ada"}, map[string]string{"archive-store": "~/archive", "archive-key-file": "k"})
	if err != nil || c.Archive.Store != "/home/ada/archive" {
		t.Errorf("got %q, %v", c.Archive.Store, err)
	}
}
