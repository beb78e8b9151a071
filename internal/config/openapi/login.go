package openapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

const authorization = "Authorization"

// A Credential is a header that says who calls.
type Credential struct {
	Header   string
	Scheme   string // such as "Bearer "; "" for a bare key
	TokenURL string // if a node can get the token itself, with client credentials; it may be relative
}

// A Login is one way to sign in, which needs all of its credentials.
type Login struct {
	Credentials []Credential
	Scopes      []string // to ask a TokenURL for
	Expires     bool     // it takes a token from an OAuth flow that a node cannot follow
}

func (l Login) String() string {
	var all []string
	for _, c := range l.Credentials {
		if c.TokenURL != "" {
			all = append(all, "oauth with "+c.TokenURL)
		} else {
			all = append(all, "the header "+c.Header+": "+c.Scheme+"SECRET")
		}
	}

	return strings.Join(all, " and ")
}

// covers reports whether the login has all that the other needs.
func (l Login) covers(other Login) bool {
	return !slices.ContainsFunc(other.Credentials, func(c Credential) bool { return !slices.Contains(l.Credentials, c) })
}

// ChooseLogin returns the way to sign in that most of the operations name, and those operations that need another.
func ChooseLogin(imports []Import) (chosen Login, others []Import) {
	counts := map[string]int{}
	for _, one := range imports {
		seen := map[string]bool{}
		for _, login := range one.Logins {
			if key := login.String(); !seen[key] {
				seen[key] = true
				counts[key]++
			}
		}
	}
	for _, one := range imports {
		for _, login := range one.Logins {
			more := counts[login.String()] - counts[chosen.String()]
			if more > 0 || more == 0 && chosen.Expires && !login.Expires {
				chosen = login
			}
		}
	}

	var scopes []string
	for _, one := range imports {
		if at := slices.IndexFunc(one.Logins, chosen.covers); at >= 0 {
			scopes = append(scopes, one.Logins[at].Scopes...)
		} else if len(one.Logins) > 0 {
			others = append(others, one)
		}
	}
	chosen.Scopes = distinct(scopes)

	return chosen, others
}

// Alternatives returns the other ways to sign in that the operations offer beside this one.
func (l Login) Alternatives(imports []Import) []string {
	var all []string
	for _, one := range imports {
		if !slices.ContainsFunc(one.Logins, l.covers) {
			continue
		}

		for _, other := range one.Logins {
			if !l.covers(other) {
				all = append(all, other.String())
			}
		}
	}

	return distinct(all)
}

// addLogins reads an operation's security requirements. Their parameters are not offered to the agent.
func (b *builder) addLogins(requirements []any) {
	var problem error
	for _, requirement := range requirements { // any one will do, with all of its schemes
		var login Login
		usable := true
		for _, name := range keysOf(asObject(requirement)) {
			if err := b.addScheme(&login, name, asTexts(asObject(requirement)[name])); err != nil {
				problem = err
				usable = false
			}
		}

		b.keys = append(b.keys, login.Credentials...)
		if usable && len(login.Credentials) > 0 {
			b.Logins = append(b.Logins, login)
		}
	}

	if b.Logins == nil && problem != nil {
		b.warn("%v", problem)
	}
}

// addScheme returns a warning as its error if a node cannot sign in that way.
func (b *builder) addScheme(login *Login, name string, scopes []string) error {
	scheme, err := b.doc.scheme(name)
	if err != nil || scheme.Type == "" {
		return fmt.Errorf("signs in with %.80s, which the document does not describe properly; add it to the server's headers", name)
	}

	c := Credential{Header: authorization, Scheme: "Bearer "}
	isKey := strings.EqualFold(scheme.Type, "apiKey")
	switch {
	case isKey && scheme.In == rest.InHeader:
		c = Credential{Header: scheme.Name}
	case isKey && scheme.In == openapi3.ParameterInCookie:
		c = Credential{Header: "Cookie", Scheme: scheme.Name + "="}
	case isKey:
		b.queryKeys = append(b.queryKeys, scheme.Name)
		return fmt.Errorf("takes the key %s in its query, but secrets are sent only in headers", scheme.Name)
	case scheme.Flows != nil && scheme.Flows.ClientCredentials != nil && scheme.Flows.ClientCredentials.TokenURL != "":
		c.TokenURL = scheme.Flows.ClientCredentials.TokenURL
		login.Scopes = append(login.Scopes, scopes...)
	case scheme.Type == "oauth2", scheme.Type == "openIdConnect":
		login.Expires = true
	case strings.EqualFold(scheme.Scheme, "basic"):
		c.Scheme = "Basic "
	case !strings.EqualFold(scheme.Scheme, "bearer"):
		return fmt.Errorf("signs in with %.80s, and a node can send only fixed headers and OAuth tokens", strings.TrimSpace(scheme.Type+" "+scheme.Scheme))
	}
	login.Credentials = append(login.Credentials, c)

	return nil
}

func (d *Document) scheme(name string) (*openapi3.SecurityScheme, error) {
	if d.swagger {
		return swaggerScheme(asObject(asObject(d.root["securityDefinitions"])[name]))
	}

	all, _ := d.resolve(asObject(d.root["components"])["securitySchemes"]) // the scheme is then missing
	written, err := d.resolve(all[name])
	if err != nil {
		return nil, err
	}

	kept := only(written, "type", "in", "name", "scheme")
	kept["flows"] = object{"clientCredentials": only(asObject(asObject(written["flows"])["clientCredentials"]), "tokenUrl")}
	scheme := &openapi3.SecurityScheme{}

	return scheme, retype(kept, scheme)
}
