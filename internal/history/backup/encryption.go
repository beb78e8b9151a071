package backup

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"
)

const (
	// ageMagic begins a file that age has encrypted without --armor.
	ageMagic = "age-encryption.org/"
	// maxBeforeArmor is how much white space may come before the armour, as in age itself.
	maxBeforeArmor = 1024
)

// Identities are private keys of age.
type Identities []age.Identity

// ParseIdentities reads a file that age-keygen wrote, or several joined. Its error quotes nothing of the text.
func ParseIdentities(text []byte) (Identities, error) {
	if bytes.Contains(text, []byte{0}) {
		return nil, errors.New("it has zero bytes, as UTF-16 does; save it as UTF-8")
	}

	var trimmed strings.Builder
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))) {
		trimmed.WriteString(strings.Trim(line, "\ufeff \t\r\n") + "\n")
	}
	ids, err := age.ParseIdentities(strings.NewReader(trimmed.String()))
	if err != nil {
		return nil, errors.New("it must have private keys as age-keygen writes them, which begin with AGE-SECRET-KEY-; " +
			"with another kind of key, run `age --decrypt` on the backup first")
	}

	return ids, nil
}

// decrypt returns the content of a file, which need not be encrypted. Damage is refused with BAD_BACKUP.
func (ids Identities) decrypt(file io.Reader) (io.Reader, error) {
	buffered := bufio.NewReader(file)
	start, err := buffered.Peek(maxBeforeArmor + len(armor.Header))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, damage(err)
	}

	text := bytes.TrimLeft(start, "\ufeff \t\r\n")
	switch {
	case bytes.HasPrefix(start, []byte(ageMagic)):
		file = buffered
	case bytes.HasPrefix(text, []byte(armor.Header)):
		_, _ = buffered.Discard(len(start) - len(text)) // those bytes are in the buffer
		file = armor.NewReader(newTrimmedLines(buffered))
	default:
		return buffered, nil
	}
	if len(ids) == 0 {
		return nil, errors.New("the file is encrypted; name the file with its private key with --identity")
	}

	content, err := age.Decrypt(file, ids...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, fmt.Errorf("no key of --identity opens the file; use the private key of one of its recipients: %w", err)
	}
	if err != nil {
		return nil, cipherDamage(err)
	}

	return decrypted{content}, nil
}

// trimmedLines reads a text without the blank lines and the white space that mail and editors add, and ends each line in LF.
type trimmedLines struct {
	lines *bufio.Scanner
	next  bytes.Buffer
}

func newTrimmedLines(text io.Reader) *trimmedLines {
	lines := bufio.NewScanner(text)
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if end := bytes.IndexAny(data, "\r\n"); end >= 0 {
			return end + 1, data[:end], nil
		}
		return bufio.ScanLines(data, atEOF)
	})
	return &trimmedLines{lines: lines}
}

func (t *trimmedLines) Read(p []byte) (int, error) {
	for t.next.Len() < len(p) && t.lines.Scan() {
		if line := bytes.TrimSpace(t.lines.Bytes()); len(line) > 0 {
			t.next.Write(line)
			t.next.WriteByte('\n')
		}
	}
	if err := t.lines.Err(); err != nil {
		return 0, err
	}
	return t.next.Read(p)
}

type decrypted struct{ io.Reader }

func (d decrypted) Read(p []byte) (int, error) {
	n, err := d.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = cipherDamage(err)
	}
	return n, err
}

// cipherDamage reports a decryption error as damage. Package age has no error types, so all errors count except I/O and cancellation.
func cipherDamage(err error) error {
	if errors.As(err, new(*fs.PathError)) || errors.Is(err, context.Canceled) {
		return err
	}
	return bad("the file is damaged or truncated (%v); use another copy", err)
}

// encrypt copies a backup to w, and fails unless it is whole. The node has no key with which to check it later.
func encrypt(w io.Writer, backup io.Reader, recipients []string) error {
	to, err := age.ParseRecipients(strings.NewReader(strings.Join(recipients, "\n"))) //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	if err != nil {
		return err
	}
	out, err := age.Encrypt(w, to...)
	if err != nil {
		return err
	}
	if err := checkWhole(io.TeeReader(backup, out)); err != nil {
		return err
	}

	return out.Close()
}
