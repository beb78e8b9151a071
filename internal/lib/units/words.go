package units

import "strings"

// Bool parses true, yes or on, and false, no or off, in either case.
func Bool(s string) (value, ok bool) {
	switch strings.ToLower(s) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return false, false
}

// Keys returns the keys in the value of a secret that signs or verifies: one for each line that is not empty, without
// the blanks around it. A secret has several while its key is being replaced.
func Keys(secret string) []string {
	var keys []string
	for line := range strings.Lines(secret) {
		if key := strings.TrimSpace(line); key != "" {
			keys = append(keys, key)
		}
	}
	return keys
}
