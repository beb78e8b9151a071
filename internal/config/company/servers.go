package company

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// ToolServer is an MCP server or a REST API, whose tools the agents of some seats can call.
type ToolServer struct {
	Name    string
	Command []string          // of a program on the node; nil for a server at URL. It may have SeatDir
	Env     map[string]string // of the program; a value may have SeatDir and ${secret:NAME}
	URL     string
	Headers map[string]string // of requests to URL; a value may have ${secret:NAME}
	Timeout time.Duration     // of a call; 0 for the usual
	Result  int64             // bytes of a result that agents read; 0 for the usual
	Calls   int               // at once, of a seat; 0 for the usual
	Here    bool              // what its tools change stays on the node
	Reads   []string          // tools that change nothing, although the server does not declare it

	StartTimeout time.Duration // to start and list the tools; 0 for the usual
	OAuth        *OAuth        // nil: none
	Tools        []string      // that the role has chosen, with * for any text; nil for all

	PassRequester bool // each call tells the server who asked for the work

	Operations []rest.Operation // of a REST API at URL, in the document's order; nil for an MCP server
}

// MaxCalls is how many calls of a turn are under way at once.
const MaxCalls = 8

// MaxServerCalls is how many calls a seat may have under way on one server.
const MaxServerCalls = 256

// SeatDir is replaced by the seat's own folder on the node that holds it.
const SeatDir = "${seat:dir}"

// maxServerName leaves room for a tool's name: models take 64 characters for both.
const maxServerName = 24

// ValidServer reports whether name can name a server.
func ValidServer(name string) bool { return name != "" && validServer(name) }

func validServer(name string) bool {
	return len(name) <= maxServerName && slugOf(name) == name && !strings.Contains(name, "__")
}

func readServers(n strictyaml.Place) map[string]ToolServer {
	names, places, ok := n.Entries(maxRoles)
	if !ok {
		return nil
	}
	all, schemaRoom := make(map[string]ToolServer, len(names)), MaxDocument
	for i, name := range names {
		if !validServer(name) {
			places[i].Refuse(strictyaml.Quote(name)+" cannot name a server: the names of its tools begin with it", fmt.Sprintf("write 1 to %d of a-z, 0-9, '_' and '-'", maxServerName))
		}
		all[name] = readServer(places[i], name, &schemaRoom)
	}
	return all
}

func readServer(n strictyaml.Place, name string, schemaRoom *int) ToolServer {
	s := ToolServer{Name: name}
	fields, ok := n.Fields("type", "command", "args", "env", "url", "headers", "oauth", "start_timeout", "timeout", "result", "calls", "effects", "reads", "pass_requester", "operations")
	if !ok {
		return s
	}
	command, local := fields.Get("command")
	address, remote := fields.Get("url")
	env, hasEnv := fields.Get("env")
	headers, hasHeaders := fields.Get("headers")
	args, hasArgs := fields.Get("args")
	oauth, hasOAuth := fields.Get("oauth")
	transport, hasTransport := fields.Get("type")
	switch {
	case local == remote:
		n.Refuse("a server is a program or has a URL", "write command: [program, argument] or url: https://…")
	case hasEnv && remote:
		env.Refuse("is only for programs", "write headers, or remove env")
	case hasHeaders && local:
		headers.Refuse("are only for servers with a URL", "write env, or remove headers")
	case hasArgs && remote:
		args.Refuse("are only for programs", "remove args")
	case hasOAuth && local:
		oauth.Refuse("is only for servers with a URL", "write the credentials into env, or remove oauth")
	case hasTransport:
		checkTransport(transport, local)
	}
	if local {
		s.Command = readServerCommand(command, fields)
		s.Here = slices.ContainsFunc(s.Command, func(arg string) bool { return strings.Contains(arg, SeatDir) })
	}
	if remote {
		s.URL = readURL(address)
	}
	if hasEnv {
		s.Env = readTexts(env)
	}
	if hasHeaders {
		s.Headers = readTexts(headers)
	}
	if hasOAuth {
		s.OAuth = readOAuth(oauth, s.Headers)
	}
	if pass, has := fields.Get("pass_requester"); has {
		s.PassRequester, _ = pass.Bool()
	}
	readServerLimits(&s, fields)
	s.readREST(fields, schemaRoom)
	return s
}

// readServerLimits reads how long and how much a server may take, and what its tools may change.
func readServerLimits(s *ToolServer, fields strictyaml.Map) {
	if timeout, has := fields.Get("start_timeout"); has {
		s.StartTimeout = readStartTimeout(timeout)
	}
	if timeout, has := fields.Get("timeout"); has {
		s.Timeout = readTimeout(timeout)
	}
	if result, has := fields.Get("result"); has {
		s.Result = readSize(result, 1e3, 4<<20, "the size of a result from 1KB to 4MiB", "100KB")
	}
	if calls, has := fields.Get("calls"); has {
		s.Calls = readServerCalls(calls)
	}
	if effects, has := fields.Get("effects"); has {
		s.Here = readEffects(effects)
	}
	if reads, has := fields.Get("reads"); has {
		s.Reads, _ = reads.Texts(MaxArgs)
		reads.EachText(func(n strictyaml.Place, entry string) { warnOfReadingTool(n, entry, s.Name) })
	}
}

func readURL(n strictyaml.Place) string {
	text, ok := n.Text()
	if !ok {
		return ""
	}
	if u, err := url.Parse(text); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		n.Refuse(strictyaml.Quote(text)+" is not a server's address", "write one such as https://tools.example/mcp")
	} else if u.User != nil || len(secretsIn(text)) > 0 {
		n.Refuse("has a secret, and addresses show in logs", "write the secret into headers")
	}
	return text
}

// readEffects says whether what a server changes stays on the node.
func readEffects(n strictyaml.Place) (here bool) {
	text, ok := n.Word("here", "outside")
	if ok && text != "here" && text != "outside" {
		n.Refuse(strictyaml.Quote(text)+" does not say where the effects of the server's tools are", "write here if they stay on the node, else outside")
	}
	return text == "here"
}

// readTexts reads the environment or the headers of a server.
func readTexts(n strictyaml.Place) map[string]string {
	names, values, ok := n.Entries(MaxArgs)
	if !ok {
		return nil
	}
	all := make(map[string]string, len(names))
	for i, name := range names {
		text, ok := values[i].Scalar()
		switch {
		case !ok:
		case name == "" || strings.ContainsAny(name, "= \t\r\n\x00:"):
			values[i].Refuse(strictyaml.Quote(name)+" cannot be a name here", "write letters, digits, '_' and '-'")
		case len(text) > MaxArg:
			values[i].Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(text), MaxArg), "put it into a file")
		case strings.ContainsAny(text, "\x00\r\n"):
			values[i].Refuse("has a line break or a zero byte", "write it on one line")
		}
		all[name] = text
	}
	return all
}

// maxServers is how many servers a seat can have.
const maxServers = 16

// serversOf returns the servers that a role names. known are those of the document.
func serversOf(n strictyaml.Place, role Role, known map[string]ToolServer) []ToolServer {
	list, ok := n.Values(maxServers)
	if !ok {
		return nil
	}
	if !role.Runner.Traits().Tools {
		n.Refuse(role.Runner.toolless()+" calls no tools", "remove servers, or give the seat an agent")
	}
	var servers []ToolServer
	for _, one := range list {
		name, ok := one.Text()
		if !ok {
			continue
		}
		s, there := known[name]
		switch {
		case !there:
			fix := "write it into servers: at the top of the document"
			if near := strictyaml.Nearest(name, slices.Sorted(maps.Keys(known)), 1); len(near) == 1 {
				fix = "write " + near[0]
			}
			one.Refuse("the document has no server "+strictyaml.Quote(name), fix)
		case slices.ContainsFunc(servers, func(o ToolServer) bool { return o.Name == name }):
			one.Refuse("the seat has "+name+" already", "remove it")
		default:
			for _, texts := range []map[string]string{s.Env, s.Headers} {
				for _, text := range texts {
					checkSecrets(one, text, role.Secrets)
				}
			}
			if s.OAuth != nil {
				checkSecrets(one, s.OAuth.ClientID+" "+s.OAuth.ClientSecret, role.Secrets)
			}
			servers = append(servers, s)
		}
	}
	return servers
}
