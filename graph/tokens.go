package graph

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
)

// minToken is the least length of a token, in bytes: what a random one of 96
// bits takes in base64.
const minToken = 16

// Tokens are the bearer tokens that a node takes. It keeps their digests, which
// also makes all comparisons equally long.
type Tokens struct {
	digests [][sha256.Size]byte
	callers []caller    // whose each is
	lines   []tokenLine // where each was read
}

// caller is who shows a token, or has signed in.
type caller struct {
	name   string // for the log
	role   TokenRole
	seats  identity.Seats
	person bool // has signed in, and shows no token
}

// ParseTokens reads a file of tokens: [NAME:]TOKEN ROLE [seats=A,B], one a line. The log
// keeps the name with each act; without one it is "token-" and the beginning of the
// token's SHA-256. Empty lines are ignored, and so is the rest of a line from a word that
// begins with #. ParseTokens refuses a file without tokens, a token that could be
// guessed, one in quotes or without a role, and a repeated token. A name may have
// several tokens, so that one can replace another, if all have the same rights. An error
// names the line and quotes none of it.
func ParseTokens(file, text string) (*Tokens, error) {
	if strings.ContainsRune(text, 0) {
		return nil, fmt.Errorf("%s has zero bytes, as UTF-16 does; save it as UTF-8", file)
	}
	t := &Tokens{}
	number := 0
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))) {
		number++
		words := strings.Fields(line)
		if i := slices.IndexFunc(words, func(w string) bool { return w[0] == '#' }); i >= 0 {
			words = words[:i]
		}
		if len(words) == 0 {
			continue
		}
		if err := t.add(number, words); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, number, err)
		}
	}
	if len(t.callers) == 0 {
		return nil, fmt.Errorf("%s holds no token; add a line NAME:TOKEN ROLE, with a token from `openssl rand -base64 24`", file)
	}
	return t, nil
}

// add takes in the words of a line.
func (t *Tokens) add(number int, words []string) error {
	who, err := parseRights(words[1:])
	if err != nil {
		return err
	}
	if quotedToken.MatchString(words[0]) {
		return errors.New("the token is in quotes, which would be part of it; " + tokenForm)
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
		who.name = identity.UnnamedPrefix + hex.EncodeToString(digest[:4])
	}
	for i, other := range t.callers {
		if t.digests[i] == digest {
			return errors.New("an earlier line has the same token")
		}
		if other.name == who.name && other != who { // the log could not tell which of them has acted
			return errors.New("an earlier line has the same name with other rights; give both the same role and seats, or choose another name")
		}
	}
	t.digests, t.callers = append(t.digests, digest), append(t.callers, who)
	t.lines = append(t.lines, tokenLine{number, doubtOf(secret, named)})
	return nil
}

// Fingerprint is equal for files with the same tokens, names and rights, whatever their order and comments. It is for
// nodes to compare, with a new random salt each time. Never store or show it: with the salt, it would confirm a guess
// of the whole file.
func (t *Tokens) Fingerprint(salt string) string {
	lines := make([]string, len(t.callers))
	for i, who := range t.callers {
		lines[i] = fmt.Sprintf("%x %s %s %s", t.digests[i], who.name, who.role, strings.Join(who.seats.List(), ","))
	}
	slices.Sort(lines)

	mac := hmac.New(sha256.New, []byte(strings.Join(lines, "\n")))
	mac.Write([]byte("tenure token file " + salt))
	return hex.EncodeToString(mac.Sum(nil))
}

// parseRights reads the words after a token. Earlier releases refuse every line that it takes for a narrow one, since
// they know neither its role nor a third word. Keep it so: they would give such a token more.
func parseRights(words []string) (who caller, err error) {
	if len(words) == 0 {
		return who, errors.New("the token has no role; " + tokenForm + "; the roles are send, decide, read, operate and admin")
	}
	who.role = roleNames[strings.ToLower(words[0])]
	key, list, _ := strings.Cut(strings.Join(words[1:], " "), "=")
	switch {
	case who.role != 0 && len(words) == 1:
		return who, nil
	case who.role == 0 || !strings.EqualFold(strings.TrimSpace(key), "seats"):
		return who, errors.New("expected NAME:TOKEN ROLE, with the role send, decide, read, operate or admin, and then perhaps seats=A,B; a token has no spaces")
	case who.role == RoleAdmin:
		return who, errors.New("seats cannot limit an admin, who can change the company; write operate")
	}
	handles := strings.Split(list, ",")
	for i := range handles {
		if handles[i] = strings.TrimSpace(handles[i]); events.ValidHandle(handles[i]) != nil {
			return who, errors.New("seats takes handles with commas between them, as in seats=support,sales")
		}
	}
	who.seats = identity.Only(handles...)
	return who, nil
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
