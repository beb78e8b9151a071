package backup_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/seat-tenure/tenure/internal/history/backup"
)

func TestEncryptedBackups(t *testing.T) {
	bubble(t, func(f *fleet) {
		plain := f.backup()
		var encrypted, armored bytes.Buffer
		encrypted.ReadFrom(must(age.EncryptReader(bytes.NewReader(plain), identity.Recipient())))
		file := encrypted.Bytes()
		text := armor.NewWriter(&armored)
		text.Write(file)
		text.Close()

		altered := slices.Clone(file)
		altered[len(altered)-40]++
		other := must(age.GenerateX25519Identity()) //nolint:staticcheck // Debian's age-keygen makes X25519 keys
		keys := must(backup.ParseIdentities(fmt.Appendf(nil, "\ufeff# the old key\r%s\r\n \r\n  %s ", other, identity)))

		for name, c := range map[string]struct {
			file []byte
			keys backup.Identities
			want string
		}{
			"encrypted":   {file, keys, "<nil>"},
			"armored":     {armored.Bytes(), keys, "<nil>"},
			"plain":       {plain, keys, "<nil>"},
			"no key":      {file, nil, "the file is encrypted"},
			"another key": {file, keys[:1], "no key of --identity opens"},
			"altered":     {altered, keys, "damaged"},
			"truncated":   {file[:len(file)-1], keys, "truncated"},
			"only a head": {file[:50], keys, "truncated"},

			"armored, after a byte order mark": {append([]byte("\ufeff"), armored.Bytes()...), keys, "<nil>"},
			"armored, after blank lines":       {append([]byte("\r\n \n\t"), armored.Bytes()...), keys, "<nil>"},
			"armored, after both, and no key":  {append([]byte("\ufeff\n"), armored.Bytes()...), nil, "the file is encrypted"},
			"armored, indented and padded":     {bytes.ReplaceAll(armored.Bytes(), []byte("\n"), []byte(" \r\n\n\t")), keys, "<nil>"},
			"armored, with CR alone":           {bytes.ReplaceAll(armored.Bytes(), []byte("\n"), []byte("\r")), keys, "<nil>"},
			"armored and truncated":            {armored.Bytes()[:armored.Len()-100], keys, "truncated"},
		} {
			if _, err := c.keys.Verify(bytes.NewReader(c.file)); !strings.Contains(fmt.Sprint(err), c.want) {
				f.t.Errorf("%s: got %v, want %s", name, err, c.want)
			}
		}
	})
}

func TestIdentitiesInUTF16(t *testing.T) {
	wide := strings.Join(strings.Split(identity.String(), ""), "\x00")
	for _, text := range []string{"\xff\xfe" + wide + "\x00", "\xfe\xff\x00" + wide, wide + "\x00"} {
		if _, err := backup.ParseIdentities([]byte(text)); !strings.Contains(fmt.Sprint(err), "UTF-16") {
			t.Errorf("%.4q: got %v", text, err)
		}
	}
}

func FuzzParseIdentities(f *testing.F) {
	f.Add(identity.String())
	f.Add(identity.String()[:60])
	f.Add(recipients[0])
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := backup.ParseIdentities([]byte(text))
		if (len(keys) == 0) == (err == nil) || strings.Contains(fmt.Sprint(err), "KEY-1") {
			t.Errorf("got %d keys and %v", len(keys), err)
		}
	})
}

func FuzzArmor(f *testing.F) {
	f.Add("\ufeff\r\n", " \r\tYWdl\n\n"+armor.Footer)
	f.Fuzz(func(t *testing.T, before, after string) {
		if _, err := (backup.Identities{identity}).Verify(strings.NewReader(before + armor.Header + after)); err == nil {
			t.Error("a file that nobody encrypted to the key was accepted")
		}
	})
}
