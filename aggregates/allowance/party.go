package allowance

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// Kind says how a party is known.
type Kind string

// The kinds of party. They are stored.
const (
	Address Kind = "address" // all anonymous visitors of a web chat who come from one address
	Sender  Kind = "sender"  // of e-mail
	User    Kind = "user"    // whom a site has signed in to its web chat
	Token   Kind = "token"   // of the API
)

// A Party is somebody outside the company for whom work is done. The zero Party stands for the company's own work,
// which has no allowance.
type Party struct {
	Kind Kind
	Seat string // the seat that the party wrote to; its policy applies wherever the work goes
	ID   string // a token's name, or else a keyed digest, which is the same for every seat
}

// maxParty bounds a party as it is stored, in bytes.
const maxParty = 256

// Keyed returns the party with that name, such as an IP address. There are few enough addresses to try them all, so
// the digest is keyed: without the key, an export does not tell who wrote.
func Keyed(key []byte, kind Kind, seat, name string) Party {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(string(kind) + "\n" + name))
	return Party{kind, seat, hex.EncodeToString(mac.Sum(nil)[:16])}
}

// Parse is the inverse of Party.String. It returns the zero Party for any other text.
func Parse(s string) Party {
	kind, rest, _ := strings.Cut(s, ":")
	seat, id, _ := strings.Cut(rest, ":")
	if len(s) > maxParty || seat == "" || id == "" || !slices.Contains([]Kind{Address, Sender, User, Token}, Kind(kind)) {
		return Party{}
	}
	return Party{Kind(kind), seat, id}
}

// String returns the party as it travels with work, and "" for the zero Party.
func (p Party) String() string {
	if p.IsZero() {
		return ""
	}
	return string(p.Kind) + ":" + p.Seat + ":" + p.ID
}

// IsZero reports whether p stands for the company's own work.
func (p Party) IsZero() bool { return p.Kind == "" }

// Who names the party without its seat. What it uses is counted under this name.
func (p Party) Who() string { return string(p.Kind) + ":" + p.ID }

// Anonymous reports whether anybody can become another party of this kind at little cost.
func (p Party) Anonymous() bool { return p.Kind == Address || p.Kind == Sender }
