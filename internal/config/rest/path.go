package rest

import (
	"fmt"
	"net/url"
	gopath "path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const maxPath = 2 << 10 // bytes of an operation's path

var placeholder = lazy.Regexp(`\{([^{}/]+)\}`)

// PathArguments returns the names of the arguments in an operation's path.
func PathArguments(path string) (names []string) {
	for _, found := range placeholder.FindAllStringSubmatch(path, -1) {
		names = append(names, found[1])
	}
	return names
}

// ValidPath reports whether an operation can have the path.
func ValidPath(path string) bool { return checkPath("path", path) == nil }

func checkPath(key, path string) error {
	const example = "write one such as /orders/{id}, which follows the server's url"
	fixed := placeholder.ReplaceAllString(path, "x")
	decoded, err := url.PathUnescape(fixed)
	switch {
	case len(path) > maxPath:
		return wrong(key, "shorten it", "has %d bytes, and at most %d are allowed", len(path), maxPath)
	case !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//"):
		return wrong(key, example, "%q does not begin with one slash", path)
	case strings.ContainsAny(fixed, "?#"):
		return wrong(key, "write the path alone: arguments go into the query by themselves, and a fixed query into the server's url", "%q has a query or a fragment", path)
	case strings.Contains(path, "${"):
		return wrong(key, "write a secret into the server's headers, and an argument as {name}", "%q has ${…}, which is not filled in here", path)
	case strings.Contains(fixed, "/:"):
		return wrong(key, example, "%q names an argument with a colon", path)
	case err != nil || strings.ContainsAny(fixed, `{}<>\`) || strings.ContainsFunc(decoded, unicode.IsControl) || Climbs(decoded):
		return wrong(key, example, "%q is not a path", path)
	}
	return nil
}

// Climbs reports whether a decoded path has a segment that servers resolve instead of reading it. Some trim it first, or
// drop what follows a semicolon.
func Climbs(path string) bool {
	for segment := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' || r == '\\' }) {
		segment, _, _ = strings.Cut(segment, ";")
		if segment = strings.TrimSpace(segment); segment == "." || segment == ".." {
			return true
		}
	}
	return false
}

// expand returns the operation's path with its arguments, escaped. others are the paths of the API's other operations
// with the same method.
func (e *Endpoint) expand(args map[string]any, others []string) (string, error) {
	values := map[string]string{}
	for _, name := range PathArguments(e.Path) {
		value, err := joined(args[name], ",", maxHead)
		switch {
		case args[name] == nil || err == nil && strings.TrimSpace(value) == "":
			return "", fmt.Errorf("%s is needed, and cannot be empty", name)
		case err != nil:
			return "", fmt.Errorf("%s: %w", name, err)
		case strings.ContainsFunc(value, unicode.IsControl):
			return "", fmt.Errorf("%s has a line break or another control character", name)
		case strings.ContainsAny(value, `/\`) && e.Style[name] != Slashes: // many servers decode %2F before they route
			return "", fmt.Errorf("%s has a slash, and must be a single part of a path", name)
		}
		values[name] = value
	}
	path := fill(e.Path, func(name string) string { return escape(values[name]) })
	decoded, _ := url.PathUnescape(path) // checkPath has tried the fixed parts
	if Climbs(decoded) {
		return "", fmt.Errorf("the arguments make the path %q, which has a . or .. in it", decoded)
	}
	if e.mayReach(others, decoded) {
		return "", fmt.Errorf("the arguments make the path %q, which is another operation", decoded)
	}

	return path, nil
}

var (
	slashRun      = lazy.Regexp(`[/\\]+`)
	pathParameter = lazy.Regexp(`;[^/]*`)
)

// mayReach reports whether some server would route a decoded path of the operation to one of the other paths, or a
// change to a path above its own.
func (o Operation) mayReach(others []string, decoded string) bool {
	merge := func(path string) string { return strings.TrimRight(slashRun.ReplaceAllString(path, "/"), "/") }
	own, _ := url.PathUnescape(placeholder.ReplaceAllString(o.Path, "x")) // checkPath has tried it
	depth := strings.Count(merge(own), "/")

	for _, path := range []string{merge(decoded), merge(pathParameter.ReplaceAllString(decoded, ""))} {
		if strings.Count(path, "/") < depth && !o.Reads() { // nothing is left of a value
			return true
		}

		deeper := strings.Count(path, "/") > depth         // with the style slashes
		bare := strings.TrimSuffix(path, gopath.Ext(path)) // Rails takes an extension for the format of the answer
		for _, other := range others {
			if (deeper || shadows(other, o.Path)) && (o.routes(other, path) || o.routes(other, bare)) {
				return true
			}
		}
	}

	return false
}

// routes is matches for an API in which an argument with slashes has them in longer paths too. There /files/a/b/purge
// belongs to /files/{name}/purge.
func (o Operation) routes(other, path string) bool {
	ours := segments(o.Path)
	theirs := segments(other)
	if len(segments(path)) <= len(theirs) || !o.CanSpell(other) {
		return matches(other, path)
	}

	for i, their := range theirs {
		value := "[^/]+"
		if i < len(ours) && o.hasSlashes(ours[i]) {
			value = ".+"
		}
		theirs[i] = `\s*` + segmentPattern(their, value) + `\s*`
	}

	return regexp.MustCompile(`(?is)^/` + strings.Join(theirs, "/") + `$`).MatchString(path)
}

// hasSlashes reports whether a segment of the operation's path has an argument with that style.
func (o Operation) hasSlashes(segment string) bool {
	return slices.ContainsFunc(PathArguments(segment), func(name string) bool { return o.Style[name] == Slashes })
}

// fill replaces each placeholder of a path, and escapes what a URL cannot have in the fixed parts.
func fill(path string, value func(name string) string) string {
	names := PathArguments(path)
	var b strings.Builder
	for i, fixed := range placeholder.Split(path, -1) {
		b.WriteString(notInPaths.ReplaceAllStringFunc(fixed, escape))
		if i < len(names) {
			b.WriteString(value(names[i]))
		}
	}
	return b.String()
}

var notInPaths = lazy.Regexp(`[^\w.~!$&'()*+,;=:@%/-]`)

// escape leaves only letters, digits and -._~ as they are. url.PathEscape would leave the colon of /jobs/7:cancel.
func escape(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

// CanSpell reports whether the operation's arguments might make a path that a router takes for another.
func (o Operation) CanSpell(other string) bool {
	ours, theirs := segments(o.Path), segments(other)
	for i, our := range ours {
		if o.hasSlashes(our) && len(theirs) > len(ours) {
			return true
		}
		if i == len(theirs) || !placeholder.MatchString(our+theirs[i]) && !strings.EqualFold(our, theirs[i]) {
			return false
		}
	}
	return shadows(other, o.Path)
}

// shadows reports whether the path other could take some requests for path, but not all. So /users/logout shadows
// /users/{name}, and not the other way round: routers prefer the more exact one.
func shadows(other, path string) bool {
	theirs, ours := segments(other), segments(path)
	if len(theirs) != len(ours) {
		return false
	}
	exact := false
	for i, their := range theirs {
		our := ours[i]
		switch {
		case matchesSegment(their, placeholder.ReplaceAllString(our, "\x00")): // whatever our arguments are
		case placeholder.MatchString(our) && (placeholder.MatchString(their) || matchesSegment(our, their)):
			exact = true
		default:
			return false
		}
	}
	return exact
}

// matches reports whether a router could take a decoded path for that of an operation.
func matches(template, path string) bool {
	wanted, given := segments(template), segments(path)
	if len(wanted) != len(given) {
		return false
	}
	for i := range wanted {
		if !matchesSegment(wanted[i], given[i]) {
			return false
		}
	}
	return true
}

// matchesSegment ignores case, as Express and ASP.NET do.
func matchesSegment(template, segment string) bool {
	if !strings.Contains(template, "{") {
		return strings.EqualFold(template, strings.TrimSpace(segment))
	}
	if placeholder.ReplaceAllString(template, "") == "" {
		return true
	}
	return regexp.MustCompile(`(?is)^` + segmentPattern(template, ".+") + `$`).MatchString(segment)
}

// segmentPattern returns a segment of a path as a regular expression, with value for each placeholder.
func segmentPattern(template, value string) string {
	fixed := placeholder.Split(template, -1)
	for i := range fixed {
		fixed[i] = regexp.QuoteMeta(strings.ToValidUTF8(fixed[i], "\ufffd"))
	}
	return strings.Join(fixed, value)
}

func segments(path string) []string { return strings.Split(strings.Trim(path, "/"), "/") }
