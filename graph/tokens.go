package graph

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// minToken is the least length of a token, in bytes: what a random one of 96
// bits takes in base64.
const minToken = 16

// Tokens are the bearer tokens that a node takes. It keeps their digests, which
// also makes all comparisons equally long.
type Tokens struct {
	digests [][sha256.Size]byte
	callers []caller // whose each is
}

// caller is who shows a token.
type caller struct {
	name string // for the log
	role TokenRole
}

// ParseTokens reads a file of tokens: [NAME:]TOKEN [ROLE], one a line. The log
// keeps the name with each act; without one it is "token-" and the beginning of the
// token's SHA-256. A token without a role is an admin's. Empty lines and lines that begin
// with # are ignored. ParseTokens refuses a file without tokens, a token that could be
// guessed, and a repeated token or name. An error names the line and quotes none of it.
func ParseTokens(file, text string) (*Tokens, error) {
	if strings.ContainsRune(text, 0) {
		return nil, fmt.Errorf("%s has zero bytes, as UTF-16 does; save it as UTF-8", file)
	}
	t := &Tokens{}
	number := 0
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))) {
		number++
		words := strings.Fields(line)
		// Only after the role: before it, a comment could hide one and make the token an admin's.
		if len(words) > 2 && strings.HasPrefix(words[2], "#") {
			words = words[:2]
		}
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if err := t.add(words); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, number, err)
		}
	}
	if len(t.callers) == 0 {
		return nil, fmt.Errorf("%s holds no token; add a line NAME:TOKEN, with a token from `openssl rand -base64 24`", file)
	}
	return t, nil
}

// add takes in the words of a line.
func (t *Tokens) add(words []string) error {
	who := caller{role: RoleAdmin}
	if len(words) > 1 {
		if who.role = roleNames[strings.ToLower(words[1])]; who.role == 0 || len(words) > 2 {
			return errors.New("expected NAME:TOKEN ROLE, with the role read, operate or admin; a token has no spaces")
		}
	}
	name, secret, named := strings.Cut(words[0], ":") // a token may have colons, a name has none
	if !named {
		name, secret = "", words[0]
	}
	if named && events.ValidHandle(name) != nil {
		return errors.New("a name has 1 to 63 of a-z, 0-9, '_' and '-', starting with a letter or a digit")
	}
	if len(secret) < minToken {
		return fmt.Errorf("the token has less than %d bytes; use one from `openssl rand -base64 24`", minToken)
	}
	digest := sha256.Sum256([]byte(secret))
	if who.name = name; !named {
		who.name = "token-" + hex.EncodeToString(digest[:4])
	}
	for i, other := range t.callers {
		if other.name == who.name || t.digests[i] == digest {
			return errors.New("an earlier line has the same name or the same token")
		}
	}
	t.digests, t.callers = append(t.digests, digest), append(t.callers, who)
	return nil
}

// digestShown is the digest of the token that the request shows, if it shows one.
func digestShown(r *http.Request) (digest [sha256.Size]byte, shown bool) {
	scheme, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	if !ok || !strings.EqualFold(scheme, "Bearer") {
		return digest, false
	}
	return sha256.Sum256([]byte(strings.TrimSpace(token))), true
}

// caller returns who shows the request's token or session, if it is known. The time that it
// takes depends neither on which token matches nor on how much of one does.
func (t *Tokens) caller(r *http.Request, now time.Time) (who caller, known bool) {
	digest, shown := digestShown(r)
	if !shown {
		return t.session(r, now)
	}
	for i := range t.digests {
		if subtle.ConstantTimeCompare(digest[:], t.digests[i][:]) == 1 {
			who, known = t.callers[i], true
		}
	}
	return who, known
}
