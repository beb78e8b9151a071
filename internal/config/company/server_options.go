package company

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const (
	maxStartTimeout = 10 * time.Minute
	maxChosenTools  = 512
)

// OAuth holds the client credentials with which a node obtains access tokens for an MCP server or a mailbox.
type OAuth struct {
	TokenURL               string
	ClientID, ClientSecret string // may have ${secret:NAME}
	Scopes                 []string
	RefreshToken           string // only of a mailbox; has ${secret:NAME}, or is "" for the client credentials grant

	// Params are more fields of a server's token request. An empty value removes the field.
	Params map[string]string
}

// readServerCommand reads a command as one list, or as other MCP clients write it: a program, and its args.
func readServerCommand(command strictyaml.Place, fields strictyaml.Map) []string {
	args, hasArgs := fields.Get("args")
	var all []string
	if command.IsText() {
		program, _ := command.Text()
		switch words := strings.Fields(program); {
		case len(words) == 0 || len(program) > MaxArg || strings.ContainsRune(program, 0):
			command.Refuse("names no program", "write its path, or its name on the node's PATH")
		case len(words) > 1 && !hasArgs:
			for i, word := range words {
				words[i] = strictyaml.Quote(word)
			}
			command.Refuse("is a whole command line, and no shell reads it", "write ["+strings.Join(words, ", ")+"]")
		}
		all = []string{program}
	} else {
		all = readProgram(command)
	}
	refuseSecretArgs(command, all)
	if hasArgs {
		more := readArgs(args)
		refuseSecretArgs(args, more)
		all = append(all, more...)
	}
	return all
}

func refuseSecretArgs(n strictyaml.Place, args []string) {
	if slices.ContainsFunc(args, func(arg string) bool { return len(secretsIn(arg)) > 0 }) {
		n.Refuse("has a secret, and everybody on the machine can read a program's arguments", "write the secret into env")
	}
}

// checkTransport checks a server's type. It follows from command or url, but pasted settings often have it.
func checkTransport(n strictyaml.Place, local bool) {
	text, ok := n.Text()
	want, given := "http", "url"
	if local {
		want, given = "stdio", "command"
	}
	switch kind := strings.TrimLeft(strings.TrimPrefix(strings.ToLower(text), "streamable"), "-_"); {
	case !ok || kind == want:
	case kind == "sse":
		n.Refuse("the legacy SSE transport is not supported", "write type: http, and the url at which the server speaks streamable HTTP, often /mcp")
	default:
		n.Refuse(fmt.Sprintf("%s is not the type of a server with a %s", strictyaml.Quote(text), given), "write "+want+", or remove type")
	}
}

func readStartTimeout(n strictyaml.Place) time.Duration {
	d, ok := n.Duration()
	if ok && (d <= 0 || d > maxStartTimeout) {
		n.Refuse("must be above zero and at most "+strictyaml.ShortDuration(maxStartTimeout), "write how long the server needs to start, such as 2m")
	}
	return d
}

func readOAuth(n strictyaml.Place, headers map[string]string) *OAuth {
	fields, ok := n.Fields("token_url", "client_id", "client_secret", "scopes", "params")
	if !ok {
		return nil
	}
	for name := range headers {
		if strings.EqualFold(name, "Authorization") {
			n.Refuse("sets the Authorization header, and so does headers", "remove one of them")
		}
	}

	client := readOAuthClient(fields)
	if params, has := fields.Get("params"); has {
		client.Params = readTokenParams(params)
	}

	return client
}

func readTokenParams(n strictyaml.Place) map[string]string {
	params := readTexts(n)
	for name, at := range n.Children() {
		switch {
		case slices.Contains([]string{"client_id", "client_secret", "scope"}, name):
			at.Refuse("has a key of its own in oauth", "write client_id, client_secret or scopes there")
		case slices.Contains([]string{"password", "refresh_token", "assertion", "client_assertion", "subject_token", "actor_token"}, name):
			at.Refuse("is a credential, and the company document is stored in the event log", "remove it, and sign in with client_id and client_secret")
		case len(secretsIn(params[name])) > 0:
			at.Refuse("has a secret, which is not filled in here", "write the value itself if it is not secret, or remove it")
		}
	}

	return params
}

func readOAuthClient(fields strictyaml.Map) *OAuth {
	var o OAuth
	if at, ok := fields.Require("token_url", "write token_url: and the token endpoint of the server's authorization server"); ok {
		o.TokenURL = readURL(at)
	}
	if id, ok := fields.Require("client_id", "write client_id: and the id under which the client is registered"); ok {
		o.ClientID, _ = id.Scalar()
	}
	if secret, ok := fields.Require("client_secret", `write client_secret: "${secret:NAME}"`); ok {
		o.ClientSecret = readWithSecret(secret)
	}
	if scopes, ok := fields.Get("scopes"); ok && scopes.IsText() {
		text, _ := scopes.Text()
		o.Scopes = strings.Fields(text)
	} else if ok {
		o.Scopes, _ = scopes.Texts(MaxArgs)
	}
	return &o
}

// readWithSecret reads a text that must have ${secret:NAME}.
func readWithSecret(n strictyaml.Place) string {
	text, ok := n.Text()
	if ok && len(secretsIn(text)) == 0 {
		n.Refuse("is written out, and the company document is stored in the event log", `write "${secret:NAME}", and give the role that secret`)
	}
	return text
}

// chooseTools reads a role's tools into its servers.
func chooseTools(fields strictyaml.Map, servers []ToolServer) {
	n, has := fields.Get("tools")
	if !has {
		return
	}
	names, lists, _ := n.Entries(maxServers)
	for i, name := range names {
		at := slices.IndexFunc(servers, func(s ToolServer) bool { return s.Name == name })
		chosen, ok := lists[i].Texts(maxChosenTools)
		switch {
		case at < 0:
			lists[i].Refuse("the role has no server "+strictyaml.Quote(name), "add it to the role's servers, or remove it here")
		case ok && len(chosen) == 0:
			lists[i].Refuse("chooses no tool", "name some, or remove "+name+" from the role's servers")
		default:
			servers[at].Tools = chosen
			lists[i].EachText(func(n strictyaml.Place, entry string) { warnOfChosenTool(n, entry, name) })
		}
	}
}
