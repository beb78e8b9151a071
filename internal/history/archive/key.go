package archive

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

const (
	keyName       = "tenure-archive"
	privatePrefix = "PRIVATE+KEY+"
	maxKeyFile    = 1 << 20
)

// A Key signs segments. No error of this package quotes a key file, since it may hold a private key.
type Key struct {
	signer  note.Signer
	public  string
	trusted Trusted
}

// Public returns the public key, as a line of a file of trusted keys has it.
func (k *Key) Public() string { return k.public }

// Trusted returns a list that has only this key.
func (k *Key) Trusted() Trusted { return k.trusted }

// Trusted is a list of public keys. The zero value trusts none.
type Trusted struct{ verifiers note.Verifiers }

// NewKey returns a new pair of keys, each as one line without a line break.
func NewKey() (private, public string, err error) { return note.GenerateKey(rand.Reader, keyName) }

// GenerateKey writes a new private key to file, and its public key to file.pub. If either exists, it changes nothing
// and returns an error that matches fs.ErrExist.
func GenerateKey(file string) (public string, err error) {
	private, public, err := NewKey()
	if err != nil {
		return "", err
	}
	if err := createFile(file, private, 0o600); err != nil {
		return "", err
	}
	if err := createFile(file+".pub", public, 0o644); err != nil {
		return "", errors.Join(err, os.Remove(file))
	}
	return public, nil
}

func createFile(name, line string, mode os.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, line)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}

// LoadKey reads the private key in file.
func LoadKey(file string) (*Key, error) { return loadKeyFile(file, ParseKey) }

// LoadTrusted reads the public keys in file.
func LoadTrusted(file string) (Trusted, error) { return loadKeyFile(file, ParseTrusted) }

func loadKeyFile[T any](file string, parse func([]byte) (T, error)) (keys T, err error) {
	f, err := os.Open(file)
	if err != nil {
		return keys, err
	}
	defer f.Close()

	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile+1))
	switch {
	case err != nil:
		return keys, err
	case len(text) > maxKeyFile:
		return keys, fmt.Errorf("%s is too large to be a file of keys", file)
	case bytes.Contains(text, []byte{0}):
		return keys, fmt.Errorf("%s has zero bytes, as UTF-16 does; save it as UTF-8", file)
	}
	if keys, err = parse(text); err != nil {
		return keys, fmt.Errorf("%s: %w", file, err)
	}

	return keys, nil
}

// ParseKey reads a text that has one private key.
func ParseKey(text []byte) (*Key, error) {
	lines := slices.Collect(maps.Values(maps.Collect(keyLines(text))))
	if len(lines) != 1 {
		return nil, errors.New("it must have exactly one private key; make one with `tenure archive keygen`")
	}
	if _, err := note.NewVerifier(lines[0]); err == nil {
		return nil, errors.New("this is a public key, which cannot sign; name the file without .pub")
	}
	signer, err := note.NewSigner(lines[0])
	if err != nil {
		return nil, errors.New("this is not a private key of an archive; make one with `tenure archive keygen`")
	}

	public, err := publicKeyOf(signer, lines[0])
	if err != nil {
		return nil, err
	}
	trusted, err := ParseTrusted([]byte(public))

	return &Key{signer, public, trusted}, err
}

// publicKeyOf derives the public key, which package note does not offer, from a private key that it has accepted.
func publicKeyOf(signer note.Signer, private string) (string, error) {
	fields := strings.SplitN(strings.TrimPrefix(private, privatePrefix), "+", 3) // name, id, key
	key, err := base64.StdEncoding.DecodeString(fields[2])
	if err != nil || len(key) != 1+ed25519.SeedSize {
		return "", errors.New("this is not an Ed25519 key")
	}
	public, _ := ed25519.NewKeyFromSeed(key[1:]).Public().(ed25519.PublicKey)
	return note.NewEd25519VerifierKey(signer.Name(), public)
}

// ParseTrusted reads public keys, one on each line.
func ParseTrusted(text []byte) (Trusted, error) {
	verifiers := map[string]note.Verifier{} // package note refuses a key that is listed twice
	for number, line := range keyLines(text) {
		if strings.HasPrefix(line, privatePrefix) {
			return Trusted{}, fmt.Errorf("line %d is a private key, which only nodes should have; name the file that ends in .pub", number)
		}
		verifier, err := note.NewVerifier(line)
		if err != nil {
			return Trusted{}, fmt.Errorf("line %d is not a public key; copy the whole line of the .pub file that `tenure archive keygen` wrote", number)
		}
		verifiers[line] = verifier
	}
	if len(verifiers) == 0 {
		return Trusted{}, errors.New("it has no public key; name the .pub file that `tenure archive keygen` wrote")
	}

	return Trusted{note.VerifierList(slices.Collect(maps.Values(verifiers))...)}, nil
}

// keyLines yields the numbered lines of a key file, without comments and blank lines.
func keyLines(text []byte) iter.Seq2[int, string] {
	// Files that were joined with cat can have a byte order mark on any line.
	plain := strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(string(text))

	return func(yield func(int, string) bool) {
		for i, line := range strings.Split(plain, "\n") {
			line, _, _ = strings.Cut(line, "#")
			if line = strings.TrimSpace(line); line != "" && !yield(i+1, line) {
				return
			}
		}
	}
}
