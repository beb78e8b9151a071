package openapi

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"golang.org/x/net/http/httpguts"

	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// Block returns the key servers of a company file, with one server. If the API wants credentials, the block
// has a comment that shows how: only the role that uses the server can say where the secret is.
func Block(server, address string, login Login, operations []rest.Operation) ([]byte, error) {
	named := mapping()
	for _, o := range operations {
		encoded, err := plainjson.Marshal(o)
		if err != nil {
			return nil, err
		}
		var parsed yaml.Node
		if err := yaml.Unmarshal(unreadable.ReplaceAllFunc(encoded, escapeRune), &parsed); err != nil { // which keeps the order of the keys
			return nil, fmt.Errorf("%s: %w", o.Name, err)
		}
		named.Content = append(named.Content, text(o.Name), parsed.Content[0])
	}
	key := text("operations")
	key.HeadComment = loginFor(server, address, login)
	root := mapping(text("servers"), mapping(text(server), mapping(text("url"), text(address), key, named)))
	restyle(root, 0)
	var b bytes.Buffer
	dumper, err := yaml.NewDumper(&b, yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return nil, err
	}
	if err := dumper.Dump(root); err != nil {
		return nil, err
	}
	err = dumper.Close()
	return b.Bytes(), err
}

// loginFor returns the lines "headers: {…}" and "oauth: {…}", as far as the login needs them.
func loginFor(server, address string, login Login) string {
	at := slices.IndexFunc(login.Credentials, func(c Credential) bool { return c.TokenURL != "" })
	if at < 0 {
		return headersFor(server, login.Credentials)
	}

	tokenURL := login.Credentials[at].TokenURL
	if base, err := url.Parse(address + "/"); err == nil {
		if whole, err := base.Parse(tokenURL); err == nil {
			tokenURL = whole.String()
		}
	}
	oauth := fmt.Sprintf(`oauth: {token_url: %q, client_id: YOUR_CLIENT_ID, client_secret: "${secret:%s-client}"`, tokenURL, server)
	if len(login.Scopes) > 0 {
		oauth += fmt.Sprintf(", scopes: %q", strings.Join(login.Scopes, " "))
	}

	others := slices.DeleteFunc(slices.Clone(login.Credentials), func(c Credential) bool { return strings.EqualFold(c.Header, authorization) })

	return strings.TrimSpace(headersFor(server, others) + "\n" + oauth + "}")
}

// headersFor returns the line "headers: {…}" for some credentials, each with a secret of its own; "" for none.
func headersFor(server string, credentials []Credential) string {
	values := map[string]string{}
	for i, c := range credentials {
		name, secret := http.CanonicalHeaderKey(c.Header), server
		if i > 0 {
			secret += fmt.Sprint("-", i+1)
		}
		value := c.Scheme + "${secret:" + secret + "}"
		if values[name] == "" && httpguts.ValidHeaderFieldName(name) {
			values[name] = value
		} else if name == "Cookie" {
			values[name] += "; " + value
		}
	}
	var headers []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		headers = append(headers, fmt.Sprintf("%s: %q", name, values[name]))
	}
	if headers == nil {
		return ""
	}
	return "headers: {" + strings.Join(headers, ", ") + "}"
}

// unreadable matches the characters that JSON leaves as they are, and YAML refuses or takes for line breaks.
var unreadable = lazy.Regexp(`[\x{7f}-\x{9f}\x{feff}\x{fffe}\x{ffff}]`)

func escapeRune(encoded []byte) []byte { return fmt.Appendf(nil, `\u%04x`, bytes.Runes(encoded)[0]) }

func mapping(content ...*yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.MappingNode, Content: content}
}

func text(value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value, Style: yaml.DoubleQuotedStyle}
}

// plainText matches texts that every parser of YAML reads as they stand, apart from the words of keywords.
var (
	plainText = lazy.Regexp(`^[A-Za-z/][\w ./-]*[\w.]$`)
	keywords  = []string{"true", "false", "yes", "no", "on", "off", "null", "nan", "inf"}
)

// operationDepth is how deep the values of an operation lie in a block.
const operationDepth = 5

// restyle makes JSON look as people write YAML: few quotes, and one line for a value of an operation that has no map in it.
func restyle(n *yaml.Node, depth int) (hasMap bool) {
	if n.Kind == yaml.ScalarNode {
		if plainText.MatchString(n.Value) && !slices.Contains(keywords, strings.ToLower(n.Value)) {
			n.Style = 0
		}
		return false
	}
	for _, inner := range n.Content {
		hasMap = restyle(inner, depth+1) || hasMap
	}
	n.Style = 0
	if !hasMap && depth >= operationDepth {
		n.Style = yaml.FlowStyle
	}
	return hasMap || n.Kind == yaml.MappingNode
}
