package company

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Defaults and limit of a sandbox's times.
const (
	defaultSandboxTimeout = 24 * time.Hour
	defaultKeep           = 30 * time.Minute
	defaultLocalKeep      = 7 * 24 * time.Hour // an idle directory costs next to nothing
	defaultLostAfter      = 15 * time.Minute
	maxSandboxTime        = 365 * 24 * time.Hour
	// maxSandboxText bounds the texts of a sandbox's definition, which every version of a job's record repeats.
	maxSandboxText = 32 << 10
)

// jobVariables are set by the node for each launch.
var jobVariables = []string{"JOB_ID", "JOB_SEAT", "JOB_LAUNCH", "JOB_QUESTION_FILE", "JOB_USAGE_FILE", "JOB_ANSWER", "JOB_RESEEDED"}

var slackUserID = lazy.Regexp(`^[A-Z0-9]{2,32}$`)

// NeedsApproval reports whether a person must approve each call of the tool.
func (r Role) NeedsApproval(tool string) bool {
	return slices.ContainsFunc(r.Approve, func(entry string) bool { return approves(entry, tool) })
}

// UnmatchedApprovals returns the entries of Approve that match none of the tools. An entry for send is no
// mistake even where that tool is not offered.
func (r Role) UnmatchedApprovals(tools []string) []string { return unmatched(r.Approve, tools) }

func unmatched(entries, tools []string) []string {
	return slices.DeleteFunc(slices.Clone(entries), func(entry string) bool {
		return approves(entry, "send") || slices.ContainsFunc(tools, func(tool string) bool { return approves(entry, tool) })
	})
}

// approves reports whether an entry of Approve covers the tool. Only send and the tools of servers can be covered.
func approves(entry, tool string) bool {
	if tool != "send" && !strings.Contains(tool, "__") {
		return false
	}
	prefix, wildcard := strings.CutSuffix(entry, "*")
	return entry == tool || wildcard && strings.HasPrefix(tool, prefix)
}

// humans collects the references between roles, which can be checked only after all roles are read.
type humans struct {
	seats       []strictyaml.Place
	supervisors []strictyaml.Place
	slackUsers  map[string]string // handle by member id
	emails      map[string]string // handle by address
}

// read reads the keys of a role that concern jobs. The role's kind, runner, program and servers must have been read.
func (h *humans) read(role *Role, fields strictyaml.Map, providers map[string]Provider) {
	if role.Kind == Human {
		refuseProgram(fields, "a human has no jobs", "supervisor", "approve", "sandbox")
		if n, ok := fields.Get("slack_user"); ok {
			role.SlackUser = h.readSlackUser(n, role.Handle)
		}
		return
	}
	refuseProgram(fields, "is only for humans", "slack_user")
	role.checkToolless(fields)
	if n, ok := fields.Get("supervisor"); ok {
		if role.Supervisor, ok = n.Text(); ok {
			h.supervisors = append(h.supervisors, n)
		}
	}
	if n, ok := fields.Get("approve"); ok {
		role.Approve = readApprove(n, *role)
	}
	if n, ok := fields.Get("sandbox"); ok {
		role.Sandbox = readSandbox(n, *role, providers)
	}

	role.readStrict(fields)
	role.readRepository(fields)
	role.readCheckpoint(fields)
}

func (h *humans) readSlackUser(n strictyaml.Place, handle string) string {
	id, ok := n.Text()
	switch other, taken := h.slackUsers[id]; {
	case !ok:
	case !slackUserID.MatchString(id):
		n.Refuse(strictyaml.Quote(id)+" is not a Slack member ID", "copy the member ID from the person's profile, such as U024BE7LH")
	case taken:
		n.Refuse("is already the slack_user of "+other, "give each person one role")
	default:
		h.slackUsers[id] = handle
	}
	return id
}

// check refuses supervisors that are not human roles.
func (h *humans) check(roles []Role) {
	checkNames(h.supervisors, roles, Human, "human role", "name a role with kind: human, or remove supervisor to let any operator decide")
}

// checkNames refuses the names that are no role of that kind. otherwise is the advice if no handle is near.
func checkNames(names []strictyaml.Place, roles []Role, kind Kind, what, otherwise string) {
	if len(names) == 0 {
		return
	}
	var handles []string
	for _, r := range roles {
		if r.Kind == kind {
			handles = append(handles, r.Handle)
		}
	}
	slices.Sort(handles)
	for _, n := range names {
		name, _ := n.Text()
		if _, ok := slices.BinarySearch(handles, name); ok {
			continue
		}
		fix := otherwise
		if near := strictyaml.Nearest(name, handles[:min(len(handles), 100)], 1); len(near) == 1 {
			fix = "write " + near[0]
		}
		n.Refuse("the company has no "+what+" "+strictyaml.Quote(name), fix)
	}
}

func readApprove(n strictyaml.Place, role Role) []string {
	entries, _ := n.Texts(MaxArgs)
	for _, entry := range entries {
		warnOfApproval(n, entry, role)
	}
	return entries
}

// mayHaveTool reports whether an entry of Approve can match. Only a running server knows its tools.
func (r Role) mayHaveTool(entry string) bool {
	return approves(entry, "send") || slices.ContainsFunc(r.Servers, func(s ToolServer) bool { return s.mayMatch(entry) })
}

// mayMatch reports whether an entry of Approve can match a tool of this server.
func (s ToolServer) mayMatch(entry string) bool {
	return strings.HasPrefix(entry, s.Name+"__") || approves(entry, s.Name+"__")
}

func readSandbox(n strictyaml.Place, role Role, providers map[string]Provider) *events.SandboxSpec {
	fields, ok := n.Fields("command", "provider", "env", "timeout", "keep", "lost_after", "placement", "retries", "checkpoint", "setup", "cache", "model_provider", "models", "read")
	if !ok {
		return nil
	}
	s := &events.SandboxSpec{Secrets: role.Secrets}
	if command, ok := fields.Require("command", "write command: [program, argument]"); ok {
		s.Command = readSandboxProgram(command, "sandbox.env")
		if len(s.Command) > 0 && strings.Contains(s.Command[0], "/") && !filepath.IsAbs(s.Command[0]) {
			command.Refuse(strictyaml.Quote(s.Command[0])+" is a relative path, and a sandbox starts in an empty directory", "write the absolute path, or a name on PATH")
		}
	}
	if env, ok := fields.Get("env"); ok {
		s.Env = readEnv(env, role.Secrets)
		for _, name := range jobVariables {
			if _, set := s.Env[name]; set {
				env.Refuse(name+" is set by the node", "choose another name")
			}
		}
	}
	keep := defaultLocalKeep
	if provider, ok := fields.Get("provider"); ok && !isWord(provider, "local") {
		if provider.IsText() { // such as docker, which is no program that hosts sandboxes
			provider.Refuse("is neither local nor a list", "write local, or [program, argument] for a program that hosts sandboxes")
			return s
		}
		s.Provider, s.ProviderEnv, keep = readSandboxProgram(provider, "the role's env"), role.Env, defaultKeep
	} else {
		s.User, s.Confine, s.Network = role.User, role.Confine, role.Network
		s.Memory, s.CPU, s.Processes = role.Limits.Memory, role.Limits.CPU, role.Limits.Processes
	}

	readSandboxModel(s, fields, providers)
	readSandboxPlacement(fields, s)
	s.Setup = readSetup(fields, s)
	s.Cache = readCache(fields, s)
	s.Read = readShown(fields, s)
	s.Retries = readRetries(fields)
	s.Timeout = readSandboxTime(fields, "timeout", defaultSandboxTimeout)
	s.Keep = readSandboxTime(fields, "keep", keep)
	s.LostAfter = readSandboxTime(fields, "lost_after", defaultLostAfter)
	if size := len(fmt.Sprint(s.Command, s.Env, s.Provider, s.ProviderEnv)) + len(strings.Join(slices.Concat(s.Read, s.Setup), "")) + modelSize(s.Model); size > maxSandboxText {
		n.Refuse(fmt.Sprintf("has %d bytes of arguments and variables, and at most %d are allowed", size, maxSandboxText), "put long texts into files")
	}
	return s
}

// isWord reports whether n is that word. It reports no problem.
func isWord(n strictyaml.Place, want string) bool {
	if !n.IsText() {
		return false
	}
	word, _ := n.Word(want)
	return word == want
}

// readSandboxProgram reads a command line. env names the place for its secrets.
func readSandboxProgram(n strictyaml.Place, env string) []string {
	program := readProgram(n)
	if slices.ContainsFunc(program, secretPattern.MatchString) {
		n.Refuse("has a secret, and everybody on the machine can read a program's arguments", "write the secret into "+env)
	}
	return program
}

func readSandboxTime(fields strictyaml.Map, key string, fallback time.Duration) events.Millis {
	n, ok := fields.Get(key)
	if !ok {
		return events.MillisOf(fallback)
	}
	d, ok := n.Duration()
	if ok && (d < time.Millisecond || d > maxSandboxTime) {
		n.Refuse("must be above zero and at most a year", "write one such as "+strictyaml.ShortDuration(fallback))
	}
	return events.MillisOf(d)
}
