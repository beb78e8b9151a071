package archive

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
)

// format is the first line of every note.
const format = "tenure-archive/1"

// NoPrevious is the previous head in a chapter's first note.
const NoPrevious = "0000000000000000000000000000000000000000000000000000000000000000"

// A Note is what the signature of a segment covers. Its hashes are SHA-256, in lower-case hexadecimal.
type Note struct {
	Chapter  string
	Number   uint64    // from 1
	Time     time.Time // with this segment, the chapter has what FLEET stored before that time
	Previous string    // the head of the segment before, or NoPrevious
	Export   string    // the hash of the export that follows the note
	Requires []string  // in a chapter's first note: heads of other chapters, which the archive must have
}

func (n Note) text() string {
	lines := []string{format, n.Chapter, strconv.FormatUint(n.Number, 10), n.Time.UTC().Format(time.RFC3339Nano), n.Previous, n.Export}
	return strings.Join(append(lines, n.Requires...), "\n") + "\n"
}

// parseNote reads what Note.text writes, and no other spelling of it.
func parseNote(text string) (Note, error) {
	const fixedLines = 6

	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if lines[0] != format {
		return Note{}, fmt.Errorf("its format is %.40q, and this build reads %q", lines[0], format)
	}
	malformed := errors.New("its note is malformed")
	if len(lines) < fixedLines {
		return Note{}, malformed
	}
	for _, hash := range lines[4:] {
		if !IsHead(hash) {
			return Note{}, malformed
		}
	}

	// A number or time that cannot be parsed is spelled differently below.
	n := Note{Chapter: lines[1], Previous: lines[4], Export: lines[5], Requires: lines[fixedLines:]}
	n.Number, _ = strconv.ParseUint(lines[2], 10, 64)
	n.Time, _ = time.Parse(time.RFC3339Nano, lines[3])
	if n.text() != text || n.Number == 0 || n.Number != 1 && len(n.Requires) > 0 {
		return Note{}, malformed
	}

	return n, nil
}

// verify checks the signature of a signed note.
func (t Trusted) verify(signed []byte) error {
	_, err := note.Open(signed, t.verifiers)
	var unknown *note.UnverifiedNoteError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &unknown):
		by := unknown.Note.UnverifiedSigs[0]
		return fmt.Errorf("it is signed by %.80q, which is not among the trusted keys", fmt.Sprintf("%s+%08x", by.Name, by.Hash))
	default:
		return errors.New("its note does not match its signature")
	}
}

// IsHead reports whether text has the form of a head.
func IsHead(text string) bool {
	return len(text) == 2*sha256.Size && strings.Trim(text, "0123456789abcdef") == ""
}

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
