package archive_test

// This file checks an archive by the numbered rules of docs/reference/archive.md. It must use nothing but the standard
// library, which shows that an auditor needs no code of Tenure.

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// pageChapter is how far a chapter has been checked.
type pageChapter struct {
	name     string
	number   int
	head     string
	position uint64
}

// checkByThePage returns the heads of all segments, in order.
func checkByThePage(files map[string][]byte, publicKey string) (heads []string, _ error) {
	var required []string
	var chapter pageChapter
	isSegment := regexp.MustCompile(`^[A-Za-z0-9_-]+/[0-9]{10}\.seg$`).MatchString
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !isSegment(name) {
			continue
		}
		if folder, _, _ := strings.Cut(name, "/"); folder != chapter.name {
			chapter = pageChapter{name: folder, head: strings.Repeat("0", 64)}
		}
		requires, err := chapter.checkSegment(name, files[name], publicKey)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		heads = append(heads, chapter.head)
		required = append(required, requires...)
	}

	for _, head := range required {
		if !slices.Contains(heads, head) {
			return nil, errors.New("rule 8")
		}
	}

	return heads, nil
}

func (c *pageChapter) checkSegment(name string, file []byte, publicKey string) (requires []string, _ error) {
	zip, err := gzip.NewReader(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	whole, err := io.ReadAll(zip)
	if err != nil {
		return nil, err
	}
	text, rest, _ := strings.Cut(string(whole), "\n\n")
	signature, export, _ := strings.Cut(rest, "\n")
	lines := strings.Split(text, "\n")

	c.number++
	switch {
	case name != fmt.Sprintf("%s/%010d.seg", c.name, c.number):
		return nil, errors.New("rule 1")
	case !signedBy(publicKey, text+"\n", signature):
		return nil, errors.New("rule 2")
	case len(lines) < 6 || !slices.Equal(lines[:3], []string{"tenure-archive/1", c.name, fmt.Sprint(c.number)}):
		return nil, errors.New("rule 3")
	case lines[4] != c.head:
		return nil, errors.New("rule 4")
	case lines[5] != fmt.Sprintf("%x", sha256.Sum256([]byte(export))):
		return nil, errors.New("rule 5")
	case !chained(export):
		return nil, errors.New("rule 6")
	case !c.continuedBy(export):
		return nil, errors.New("rule 7")
	}
	c.head = fmt.Sprintf("%x", sha256.Sum256([]byte(text+"\n\n"+signature+"\n")))

	return lines[6:], nil
}

func signedBy(publicKey, text, signatureLine string) bool {
	fields := strings.SplitN(strings.TrimSpace(publicKey), "+", 3)
	key, _ := base64.StdEncoding.DecodeString(fields[2])
	id := sha256.Sum256(append([]byte(fields[0]+"\n"), key...))
	if key[0] != 1 || fields[1] != fmt.Sprintf("%x", id[:4]) {
		return false
	}

	encoded, named := strings.CutPrefix(signatureLine, "\u2014 "+fields[0]+" ")
	decoded, _ := base64.StdEncoding.DecodeString(encoded)
	signature, identified := bytes.CutPrefix(decoded, id[:4])
	return named && identified && ed25519.Verify(key[1:], []byte(text), signature)
}

func chained(export string) bool {
	var chain [32]byte
	for line := range strings.Lines(export) {
		line = strings.TrimSuffix(line, "\n")
		cut := max(0, len(line)-76)
		chain = sha256.Sum256(append(chain[:], line[:cut]+"}"...))
		if line[cut:] != fmt.Sprintf(`,"chain":"%x"}`, chain) {
			return false
		}
	}
	return true
}

func (c *pageChapter) continuedBy(export string) bool {
	type stream struct {
		Stream                    string
		After, First, Last, Count uint64
	}
	var header struct{ Streams []stream }
	first, rest, _ := strings.Cut(export, "\n")
	if json.Unmarshal([]byte(first), &header) != nil {
		return false
	}

	counted := stream{Stream: "FLEET", After: c.position}
	for line := range strings.Lines(rest) {
		var event struct {
			Stream string
			Seq    uint64
		}
		if json.Unmarshal([]byte(line), &event) != nil || event.Stream != "FLEET" || event.Seq <= c.position {
			return false
		}
		if counted.Count == 0 {
			counted.First = event.Seq
		}
		counted.Count++
		counted.Last = event.Seq
		c.position = event.Seq
	}

	return counted.Count > 0 && slices.Equal(header.Streams, []stream{counted})
}
