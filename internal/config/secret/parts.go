package secret

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// minUserToken is the length from which the user of an HTTP URL is taken for a token, as in https://TOKEN@host.
const minUserToken = 20

var (
	// namedPart matches a credential in a query, a connection string or JSON.
	namedPart = lazy.Regexp(`(?i)(?:password|passwd|pwd|secret|token|signature|(?:api|access|account|private|secret)[_-]?key|[?&](?:key|sig|pass))"?\s*[=:]\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s&;]+))`)
	// authorization matches the value of the HTTP header.
	authorization = lazy.Regexp(`(?i)\b(?:bearer|basic|token) +(\S+)$`)
	// stockPasswords are everyday words in output and in tools' descriptions, and protect nothing.
	stockPasswords = []string{"password", "postgres", "changeme"}
)

// parts returns the credentials within a line of a secret. Programs take a URL or a connection string apart, and
// their errors quote its password alone.
func parts(line string) []string {
	found := append(userinfo(line), basic(line)...)
	for _, match := range namedPart.FindAllStringSubmatch(line, -1) {
		found = append(found, match[1]+match[2]+match[3])
	}
	if match := authorization.FindStringSubmatch(line); match != nil {
		found = append(found, match[1])
		found = append(found, basic(match[1])...)
	}
	for _, part := range found {
		inPath, _ := url.PathUnescape(part) // "" if it is not percent-encoded
		inQuery, _ := url.QueryUnescape(part)
		found = append(found, inPath, inQuery, inJSON.undo(part))
	}
	slices.Sort(found)
	return slices.DeleteFunc(slices.Compact(found), func(part string) bool { return slices.Contains(stockPasswords, part) })
}

// basic returns the credentials in the base64 of user:password. Some APIs take their key as the user, with a dummy password.
func basic(encoded string) []string {
	pair, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	user, password, isPair := strings.Cut(string(pair), ":")

	switch {
	case err != nil || !isPair || !utf8.Valid(pair): // most keys are valid base64 by chance
		return nil
	case len(user) >= minUserToken && !strings.Contains(user, "@"):
		return []string{user, password}
	}

	return []string{password}
}

// userinfo returns the credentials in [scheme://]user:password@host. url.Parse would refuse lists of hosts, and
// passwords with characters that should have been escaped.
func userinfo(line string) (found []string) {
	scheme, rest, isURL := strings.Cut(line, "://")
	if !isURL {
		rest = line
	}
	for _, at := range []int{strings.Index(rest, "@"), strings.LastIndex(rest, "@")} {
		if at < 0 {
			break
		}
		user, password, _ := strings.Cut(rest[:at], ":")
		if strings.ContainsAny(user, `/ "`) { // the @ is in a path, or in some other text
			continue
		}
		found = append(found, password)
		if isURL && strings.Contains(scheme, "http") && len(user) >= minUserToken {
			found = append(found, user)
		}
	}
	return found
}
