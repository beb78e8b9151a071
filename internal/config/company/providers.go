package company

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// The protocols that a provider can speak.
const (
	APIChat      = "openai-chat"
	APIResponses = "openai-responses"
	APIAnthropic = "anthropic"
)

const (
	maxProviders           = 256
	maxProviderConcurrency = 100_000
)

// Provider serves language models. The zero Provider is the chat of each node's file.
type Provider struct {
	Name string
	API  string
	// URL is the base address, or the full path. It is "" for a built-in provider, whose address, and key unless Key
	// is set, come from the node's environment.
	URL         string
	Key         string            // the name of a secret on the nodes; "" for none
	Headers     map[string]string // a value may have ${secret:NAME}, with the name on the nodes
	Concurrency int               // of one node's requests; 0 for no limit
}

// builtInProviders has the protocol of each provider that needs no declaration.
var builtInProviders = map[string]string{"anthropic": APIAnthropic, "openai": APIResponses}

// Provider returns the provider with that name, whether declared or built in.
func (c Company) Provider(name string) (Provider, bool) { return findProvider(c.Providers, name) }

// ProviderNames lists the declared and the built-in providers, sorted.
func (c Company) ProviderNames() []string { return providerNames(c.Providers) }

func findProvider(declared map[string]Provider, name string) (Provider, bool) {
	if p, ok := declared[name]; ok {
		return p, true
	}
	api, ok := builtInProviders[name]
	return Provider{Name: name, API: api}, ok
}

func providerNames(declared map[string]Provider) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(declared)), maps.Keys(builtInProviders))
	slices.Sort(names)
	return slices.Compact(names)
}

func readProviders(n strictyaml.Place) map[string]Provider {
	names, places, ok := n.Entries(maxProviders)
	if !ok {
		return nil
	}
	all := make(map[string]Provider, len(names))
	for i, name := range names {
		if !ValidSecret(name) {
			places[i].Refuse(strictyaml.Quote(name)+" cannot name a provider: a name is 1 to 63 letters, digits, '.', '_' and '-'", "write one such as local")
		}
		all[name] = readProvider(places[i], name)
	}
	return all
}

// otherSpellings returns fixes for the keys that other programs have in place of ours.
func otherSpellings(fixes map[string]string) func(key string) string {
	return func(key string) string {
		return fixes[strings.NewReplacer("_", "", "-", "").Replace(strings.ToLower(key))]
	}
}

const (
	writeKey  = "write key: and the name of a secret on the nodes, such as router-key"
	writeAPI  = "write api: " + APIChat + ", " + APIResponses + " or " + APIAnthropic
	modelHere = "write the model into a role, as runner: {model: {provider: …, name: …}}"
)

var providerFix = otherSpellings(map[string]string{
	"baseurl": "write url", "apibase": "write url", "endpoint": "write url", "host": "write url",
	"apikey": writeKey, "apikeyenv": writeKey, "envkey": writeKey, "keyfile": writeKey, "token": writeKey, "secret": writeKey,
	"type": writeAPI, "kind": writeAPI, "protocol": writeAPI, "wireapi": writeAPI,
	"model": modelHere, "models": modelHere, "price": modelHere, "options": modelHere,
})

func readProvider(n strictyaml.Place, name string) Provider {
	api, builtIn := builtInProviders[name]
	p := Provider{Name: name, API: api}
	fields, ok := n.FieldsOr(providerFix, "api", "url", "key", "headers", "concurrency")
	if !ok {
		return p
	}
	if !builtIn {
		fields.Require("api", writeAPI+"; most servers speak "+APIChat)
		fields.Require("url", "write url: and the base address, such as http://127.0.0.1:11434/v1")
	}
	if at, ok := fields.Get("api"); ok {
		p.API = readAPI(at)
	}
	if at, ok := fields.Get("key"); ok {
		p.Key = readKeyName(at)
	}
	if at, ok := fields.Get("headers"); ok {
		p.Headers = readHeaders(at, "on the nodes")
	}
	if at, ok := fields.Get("url"); ok {
		p.URL = readProviderURL(at)
		if builtIn && p.Key == "" && len(p.Headers) == 0 {
			at.Warn("with a url of its own, "+name+" gets no key from the node's environment", "if it needs one, "+writeKey)
		}
	}
	if at, ok := fields.Get("concurrency"); ok {
		if p.Concurrency, ok = at.Int(); ok && (p.Concurrency < 1 || p.Concurrency > maxProviderConcurrency) {
			at.Refuse(fmt.Sprintf("is outside 1 to %d", maxProviderConcurrency), "write how many requests one node may make at once, or remove concurrency for no limit")
		}
	}
	return p
}

func readAPI(n strictyaml.Place) string {
	api, ok := n.Word(APIChat, APIResponses, APIAnthropic)
	if !ok || api == APIChat || api == APIResponses || api == APIAnthropic {
		return api
	}
	fix := "write " + APIChat + ", which most servers speak, " + APIResponses + " or " + APIAnthropic
	switch lower := strings.ToLower(api); {
	case strings.Contains(lower, "respon"):
		fix = "write " + APIResponses
	case strings.Contains(lower, "chat"), strings.Contains(lower, "comp"):
		fix = "write " + APIChat
	case strings.Contains(lower, "ant"), strings.Contains(lower, "claude"), strings.Contains(lower, "messages"):
		fix = "write " + APIAnthropic
	}
	n.Refuse(strictyaml.Quote(api)+" is not a protocol that this build speaks", fix)
	return api
}

// credentialName matches the names of headers and of query parameters that carry a key.
var credentialName = lazy.Regexp(`(?i)(^|[-_])(authorization|auth|key|apikey|token|secret)$`)

// readProviderURL never quotes what may have a credential.
func readProviderURL(n strictyaml.Place) string {
	text, ok := n.Text()
	if !ok {
		return ""
	}
	u, err := url.Parse(text)
	switch {
	case strings.Contains(text, "${") || strings.HasPrefix(text, "$"):
		n.Refuse("has a variable or a secret, which is not filled in here", "write the address itself, and name a secret in key or headers")
	case !strings.Contains(text, "://") && text != "":
		n.Refuse("has no scheme", "begin it with https://, or with http:// for a local server")
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsAny(text, " #"):
		n.Refuse("is not a provider's address", "write one such as https://models.example/v1")
	case hasCredential(u):
		n.Refuse("has a credential, and the company document is stored in the event log", "remove it, and name a secret in key or headers")
	}
	return text
}

func hasCredential(u *url.URL) bool {
	return u.User != nil || slices.ContainsFunc(slices.Collect(maps.Keys(u.Query())), credentialName.MatchString)
}

// literalKey matches the keys of well-known providers, and others that are too random for a name.
var literalKey = lazy.Regexp(`^(sk-(ant|proj|or|svcacct)-.{16}|AIza.{30})|^(sk|gsk|xai|hf|pplx|nvapi)[-_].*[A-Za-z0-9]{16}|[A-Za-z0-9]{32}`)

// readKeyName reads the name of a secret. It never quotes the text, which may be the key itself.
func readKeyName(n strictyaml.Place) string {
	name, ok := n.Text()
	name, _ = cutSecret(name) // this key has taken both spellings from its first release on
	switch {
	case !ok:
	case literalKey.MatchString(name):
		n.Refuse("looks like the key itself, and the company document is stored in the event log", "store the key as a secret on the nodes, and write its name here, such as router-key")
	case strings.ContainsAny(name, "${") || strings.HasPrefix(name, "env:") || strings.HasPrefix(name, "os.environ"):
		n.Refuse("names a variable, and only the providers anthropic and openai read the environment", "store the key as a secret on the nodes, and write its name here, such as router-key")
	case !ValidSecret(name):
		n.Refuse("cannot name a secret: a name is 1 to 63 letters, digits, '.', '_' and '-'", "write the secret's name on the nodes, such as router-key, or remove key if the provider needs none")
	}
	return name
}

var headerName = lazy.Regexp("^[A-Za-z0-9!#$%&'*+.^_`|~-]+$")

// readHeaders reads the headers of a provider or a service. named completes the hint about a secret's name.
func readHeaders(n strictyaml.Place, named string) map[string]string {
	names, values, _ := n.Entries(MaxEnv)
	headers, seen := make(map[string]string, len(names)), map[string]bool{}
	for i, name := range names {
		text, ok := values[i].Scalar()
		lower := strings.ToLower(name)
		switch secrets := secretsIn(text); {
		case !ok:
		case !headerName.MatchString(name):
			values[i].Refuse(strictyaml.Quote(name)+" is not a header's name", "write letters, digits and '-', such as X-Title")
		case seen[lower]:
			values[i].Refuse("is set twice: the names of headers ignore case", "remove one")
		case len(text) > MaxArg || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }):
			values[i].Refuse("is too long, or has a line break or another control character", "write it on one line")
		case slices.ContainsFunc(secrets, func(s string) bool { return !ValidSecret(s) }):
			values[i].Refuse("does not name a secret: a name is 1 to 63 letters, digits, '.', '_' and '-'", "write ${secret:NAME}, with its name "+named)
		case strings.Count(text, "${") > len(secrets):
			values[i].Refuse("names a variable, which is not filled in here", "store the value as a secret on the nodes, and write ${secret:NAME}")
		case len(secrets) == 0 && credentialName.MatchString(name):
			values[i].Warn("is written out, and the company document is stored in the event log", "write ${secret:NAME}, with its name "+named)
		}
		headers[name], seen[lower] = text, true
	}
	return headers
}
