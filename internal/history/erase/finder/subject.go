package finder

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// A Key makes digests of names that only the fleet can check a guess against. Exports do not have it.
type Key []byte

// KeyName is the name under which the nodes share the fleet's Key.
const KeyName = "erasure-key"

// Digest returns what stands for a sender or a conversation.
func (k Key) Digest(kind events.ErasureKind, name string) string {
	if kind == events.EraseSender {
		name = canonical(name)
	}
	// A search makes millions of these, and HMAC takes three times as long. Half of a hash cannot be extended.
	var room [256]byte
	sum := sha256.Sum256(append(append(append(append(room[:0], k...), kind...), ':'), name...))
	return hex.EncodeToString(sum[:16])
}

// Blocked returns what stands for a blocked sender. It differs from her Digest, because whoever may ask whether she is
// blocked must not learn from it whether she was erased.
func (k Key) Blocked(sender string) string { return k.Digest("block", canonical(sender)) }

// IsDigest reports whether a text has the form of a digest.
func IsDigest(s string) bool { return len(s) == 32 && strings.Trim(s, "0123456789abcdef") == "" }

// work returns the token of a seat's row, job or turn. The key of a row may be the plain digest of a name.
func (k Key) work(seat, key string) string { return k.Digest("work", seat+"/"+key) }

const forgottenPrefix = "forgotten:"

// Forgotten returns what the tombstone of a row keeps of the row's scope.
func (k Key) Forgotten(scope string) string {
	kind, name, named := strings.Cut(scope, ":")
	if !named || strings.HasPrefix(scope, forgottenPrefix) {
		return scope
	}
	return forgottenPrefix + k.Digest(events.ErasureKind(kind), name)
}

// canonical lets an e-mail address match however it is typed.
func canonical(sender string) string {
	address := strings.TrimPrefix(strings.ToLower(sender), "email:")
	if strings.Contains(address, "@") && !strings.Contains(address, ":") {
		return address
	}
	return sender
}
