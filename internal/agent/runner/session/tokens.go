package session

import (
	"encoding/json"
	"maps"
	"slices"
	"time"
)

// tokensDepth is how many objects deep a login has its tokens. Those of MCP servers are the deepest.
const tokensDepth = 3

// stamps are the keys by which the known agents date a set of tokens. Each renewal makes the value later.
var stamps = []string{"expiresAt", "last_refresh", "expires_at", "expires", "expiry_date"}

// A jsonObject is a login, or a part of one.
type jsonObject map[string]json.RawMessage

// objectOf returns nil for other JSON, and for what is not JSON.
func objectOf(data []byte) (o jsonObject) {
	if json.Unmarshal(data, &o) != nil {
		return nil
	}

	return o
}

// stamp returns the date of a set of tokens, in the agent's own unit. It reports false for other objects.
func (o jsonObject) stamp() (float64, bool) {
	for _, key := range stamps {
		var value any
		_ = json.Unmarshal(o[key], &value) // most keys are absent
		switch value := value.(type) {
		case float64:
			return value, true
		case string:
			if at, err := time.Parse(time.RFC3339, value); err == nil {
				return float64(at.UnixMilli()), true
			}
		}
	}

	return 0, false
}

// renewable reports whether a login has a set of tokens.
func renewable(login []byte, depth int) bool {
	o := objectOf(login)
	if _, isTokens := o.stamp(); isTokens {
		return true
	}

	return depth > 1 && slices.ContainsFunc(slices.Collect(maps.Values(o)), func(part json.RawMessage) bool { return renewable(part, depth-1) })
}

// renewed returns a login in which each set of tokens is replaced by that of other, if that is later. Nothing else is
// taken from other, so an agent that fails to renew, and clears its tokens, takes nothing from the user.
func renewed(login, other []byte, depth int) (_ []byte, changed bool) {
	ours, theirs := objectOf(login), objectOf(other)
	if old, isTokens := ours.stamp(); isTokens {
		if next, ok := theirs.stamp(); ok && next > old {
			return other, true
		}

		return login, false
	}
	if depth == 1 {
		return login, false
	}

	for key, part := range ours {
		if newer, is := renewed(part, theirs[key], depth-1); is {
			ours[key], changed = newer, true
		}
	}
	if changed {
		login, _ = json.Marshal(ours) // its parts were parsed
	}

	return login, changed
}
