package webchat

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/golang-jwt/jwt/v5"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Scheme begins the ids, senders, conversations and reply addresses of web chat's mail.
const Scheme = "web"

const (
	maxUserID   = 128
	maxUserName = 128
	minSecret   = 32 // bytes; each user holds a signature, and could guess a shorter secret offline
	clockLeeway = time.Minute
)

// A Visitor is one side of a conversation. Two sites may both have a user 42, so a visitor belongs to one seat.
type Visitor struct {
	Seat string
	ID   string // without a slash
	User bool   // the site vouches for ID; else it is random
}

// String returns the visitor as a sender, a conversation and a reply address.
func (v Visitor) String() string {
	kind := "visitor"
	if v.User {
		kind = "user"
	}
	return Scheme + ":" + v.Seat + ":" + kind + ":" + v.ID
}

// EscapeUser returns the Visitor.ID of a user whom the site knows by that id.
func EscapeUser(id string) string { return strings.NewReplacer("%", "%25", "/", "%2F").Replace(id) }

// ParseVisitor is the inverse of Visitor.String.
func ParseVisitor(s string) (Visitor, bool) {
	parts := strings.SplitN(s, ":", 4)
	if len(parts) < 4 {
		return Visitor{}, false
	}
	v := Visitor{Seat: parts[1], ID: parts[3], User: parts[2] == "user"}
	return v, v.String() == s && events.ValidHandle(v.Seat) == nil && isLine(v.ID, maxUserID) && !strings.Contains(v.ID, "/")
}

// digest stands for the visitor where a site's user id could not, as in a subject.
func (v Visitor) digest() string { return events.Digest(v.String())[:32] }

func (v Visitor) principal() identity.Principal { return identity.OfVisitor(v.String()) }

// mailID returns the id of the mail for a message. The browser chooses message, so it counts only for this visitor.
func (v Visitor) mailID(message string) string { return v.principal().MailID(message) }

func isLine(s string, limit int) bool {
	unprintable := func(r rune) bool { return r == unicode.ReplacementChar || !unicode.IsPrint(r) }
	return s != "" && len(s) <= limit && strings.TrimSpace(s) == s && !strings.ContainsFunc(s, unprintable)
}

// A pass is what the browser of an anonymous visitor holds: a random value, signed with the key of one day.
type pass struct {
	day   int64 // since 1970
	nonce string
}

const passPrefix = "v1."

var passPattern = lazy.Regexp(`^v1\.(\d{1,6})\.([A-Z2-7]{26})\.[\w-]{43}$`)

func dayOf(t time.Time) int64 { return t.Unix() / (24 * 60 * 60) }

// parsePass reads a token without verifying it. It refuses one whose key has expired, or cannot exist yet.
func parsePass(token string, now time.Time) (pass, bool) {
	m := passPattern.FindStringSubmatch(token)
	if m == nil {
		return pass{}, false
	}
	day, _ := strconv.ParseInt(m[1], 10, 64) // the pattern has checked it
	age := dayOf(now) - day
	return pass{day, m[2]}, age >= -1 && age < streams.ChatDays
}

func (p pass) sign(seat string, key []byte) string {
	body := fmt.Sprintf("%s%d.%s", passPrefix, p.day, p.nonce)
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(seat + "\n" + body))
	return body + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// visitor derives the id from the nonce, which no node keeps. So even the key and the id do not open a chat.
func (p pass) visitor(seat string) Visitor {
	return Visitor{Seat: seat, ID: events.Digest(p.nonce)[:24]}
}

// A caller is a visitor who has been verified.
type caller struct {
	Visitor
	user, name string    // as the site has signed them
	expires    time.Time // zero for an anonymous one
}

// requester is zero for an anonymous visitor: the seat takes it from her mail's sender.
func (c caller) requester() events.Requester {
	if !c.User {
		return events.Requester{}
	}
	return events.Requester{Sender: c.String(), Channel: Scheme, User: c.user, Issuer: events.WebIssuer(c.Seat)}
}

var errShortSecret = fmt.Errorf("the secret needs at least %d bytes, such as from `openssl rand -hex 32`", minSecret)

// verifyUser reads a site's JSON Web Token, which any line of the secret may have signed.
func verifyUser(seat, token, secret string) (caller, error) {
	var keys jwt.VerificationKeySet
	for _, key := range units.Keys(secret) {
		if len(key) >= minSecret {
			keys.Keys = append(keys.Keys, []byte(key))
		}
	}
	if len(keys.Keys) == 0 {
		return caller{}, errShortSecret
	}
	claims := jwt.MapClaims{}
	if _, err := jwt.ParseWithClaims(token, claims, func(*jwt.Token) (any, error) { return keys, nil },
		jwt.WithValidMethods([]string{"HS256"}), jwt.WithExpirationRequired(), jwt.WithLeeway(clockLeeway), jwt.WithJSONNumber()); err != nil {
		return caller{}, err
	}
	id, _ := claims["sub"].(string)
	if number, ok := claims["sub"].(json.Number); ok { // against the standard, but that is how sites have their ids
		id = number.String()
	}
	escaped := EscapeUser(id)
	if !isLine(escaped, maxUserID) {
		return caller{}, errors.New("sub must be the user's id: 1 to 128 printable bytes")
	}
	expires, err := claims.GetExpirationTime()
	if err != nil {
		return caller{}, err
	}
	c := caller{Visitor: Visitor{Seat: seat, ID: escaped, User: true}, user: id, expires: expires.Add(clockLeeway)}
	if name, _ := claims["name"].(string); isLine(strings.TrimSpace(name), maxUserName) {
		c.name = strings.TrimSpace(name)
	}
	return c, nil
}
