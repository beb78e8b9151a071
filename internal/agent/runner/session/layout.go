package session

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Layout says where an agent keeps its state, and which part of that is the session. Each conversation gets a state
// folder of its own. Paths are relative to that folder.
type Layout struct {
	Agent string // a session is continued only by the agent that began it
	Var   string // names the state folder; "" if the agent has no such variable
	Usual string // the state folder while Var is not set, relative to HOME
	// Keep has the patterns of the session's files and folders. Everything else is removed before each turn.
	Keep []string
	// Link has the logins and settings, which are linked from the usual folder and never stored. One that begins with
	// "../" lies beside that folder while Var is not set.
	Link []string
	// Renews has those of Link that the agent writes to when it renews its login. It only reads the others.
	Renews []string
	// Inherits has the beginnings of the variables that it gets of the node's, although it is isolated.
	Inherits []string
	// Mounts says that its own sandbox needs bubblewrap.
	Mounts bool
	// Login is a variable that gets the value that Var had, so that the agent renews its login in the usual place.
	// An isolated agent cannot do that, and gets a Loan.
	Login string
	Env   []string
	Local bool // the session does not work on another machine
}

// Folder is the layout of a program whose session is only its working folder.
var Folder = Layout{Agent: "folder"}

// The layouts of the agents that are known.
var (
	Claude = Layout{
		Agent: "claude", Var: "CLAUDE_CONFIG_DIR", Usual: ".claude", Login: "CLAUDE_SECURESTORAGE_CONFIG_DIR",
		Keep:   []string{"projects", "tasks", "todos", "plans"},
		Link:   []string{".credentials.json", "../.claude.json", "settings.json", "CLAUDE.md", "agents", "commands", "output-styles", "plugins", "rules", "skills"},
		Renews: []string{".credentials.json"}, Inherits: []string{"ANTHROPIC_", "CLAUDE_", "DISABLE_", "API_TIMEOUT_MS"},
		Env: []string{"CLAUDE_CODE_PROJECT_DIR_NAME=session"}, // else that name is made from the working folder's path
	}
	Codex = Layout{
		Agent: "codex", Var: "CODEX_HOME", Usual: ".codex", Keep: []string{"sessions"},
		Link:   []string{"auth.json", ".credentials.json", ".env", "config.toml", "AGENTS.md", "AGENTS.override.md", "hooks.json", "rules", "skills"},
		Renews: []string{"auth.json", ".credentials.json"}, Inherits: []string{"CODEX_", "OPENAI_"}, Mounts: true,
	}
	Gemini = Layout{
		Agent: "gemini", Var: "GEMINI_CLI_HOME", Keep: []string{".gemini/tmp/*/chats"},
		Link: []string{
			".gemini/oauth_creds.json", ".gemini/google_accounts.json", ".gemini/gemini-credentials.json", ".gemini/.env", ".gemini/settings.json",
			".gemini/trustedFolders.json", ".gemini/commands", ".gemini/extensions", ".gemini/policies", ".gemini/skills",
		},
		Renews:   []string{".gemini/oauth_creds.json", ".gemini/google_accounts.json", ".gemini/gemini-credentials.json"},
		Inherits: []string{"GEMINI_", "GOOGLE_API_KEY", "GOOGLE_GENAI_", "GOOGLE_GEMINI_", "GOOGLE_CLOUD_"},
	}
	OpenCode = Layout{
		Agent: "opencode", Var: "XDG_DATA_HOME", Usual: ".local/share", Keep: []string{"opencode"},
		Link: []string{"opencode/auth.json", "opencode/mcp-auth.json"}, Local: true,
		Renews: []string{"opencode/auth.json", "opencode/mcp-auth.json"}, Inherits: []string{"OPENCODE_"},
	}
)

// LayoutOf returns the layout of the agent that a command starts, also through npx or node. An unknown agent keeps its
// state wherever it does, and so on its node.
func LayoutOf(command []string) Layout {
	known := map[string]Layout{
		"claude": Claude, "claude-agent-acp": Claude, "claude-code-acp": Claude, "codex": Codex, "codex-acp": Codex,
		"gemini": Gemini, "gemini-cli": Gemini, "opencode": OpenCode, "opencode-ai": OpenCode,
	}
	for i, word := range command {
		if i > 1 && strings.HasPrefix(command[i-1], "--") && command[i-1] != "--yes" { // such as --model gemini
			continue
		}
		name, _, _ := strings.Cut(filepath.Base(strings.TrimSuffix(word, "/dist/index.js")), "@")
		if l, ok := known[strings.TrimSuffix(name, ".js")]; ok {
			return l
		}
	}
	return Layout{Agent: "other", Local: true}
}

// Scratch makes a state folder in dir for a turn that has no session, so that the agent leaves nothing in its usual
// one. env is the agent's environment. It returns the variables to add.
func (l Layout) Scratch(dir string, env []string, user *subprocess.User) ([]string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	t := tree{root: root, layout: l, user: user}
	if err := t.mkdir(stateDir); err != nil {
		return nil, err
	}
	return l.vars(ScratchState(dir), env), t.resetState(l.links(env))
}

// ScratchState returns the state folder that Scratch makes in dir.
func ScratchState(dir string) string { return filepath.Join(dir, stateDir) }

// Inherited returns the agent's own variables among those of an environment.
func (l Layout) Inherited(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(v string) bool {
		return !slices.ContainsFunc(l.Inherits, func(prefix string) bool { return strings.HasPrefix(v, prefix) })
	})
}

// AwayFromHome returns an environment for Scratch and Site that names the same usual folder as env, for an agent that runs
// with another HOME.
func (l Layout) AwayFromHome(env []string) []string {
	if l.Login == "" || lookup(env, l.Login) != "" || lookup(env, l.Var) != "" {
		return env
	}

	return append(slices.Clip(env), l.Login+"="+filepath.Join(lookup(env, "HOME"), l.Usual))
}

// Usuals returns the files of its usual folder that an agent with that environment uses: those that it may change, and the others.
func (l Layout) Usuals(env []string) (logins, settings []string) {
	for name, target := range l.links(env) {
		if slices.Contains(l.Renews, name) {
			logins = append(logins, target)
		} else {
			settings = append(settings, target)
		}
	}

	return logins, settings
}

// keeps reports whether a file of the state folder belongs to the session.
func (l Layout) keeps(name string) bool {
	if slices.Contains(l.Link, name) {
		return false
	}
	for ; name != "."; name = path.Dir(name) {
		if slices.ContainsFunc(l.Keep, func(pattern string) bool { ok, _ := path.Match(pattern, name); return ok }) {
			return true
		}
	}
	return false
}

// links returns the target of each link, for an agent with that environment.
func (l Layout) links(env []string) map[string]string {
	set, home := lookup(env, l.Var), lookup(env, "HOME")
	usual, links := cmp.Or(set, filepath.Join(home, l.Usual)), map[string]string{}
	for _, from := range l.Link {
		name := strings.TrimPrefix(from, "../")
		if set != "" {
			from = name
		}
		dir := usual
		if l.Login != "" && slices.Contains(l.Renews, name) {
			dir = cmp.Or(lookup(env, l.Login), usual)
		}
		if filepath.IsAbs(dir) {
			links[name] = filepath.Join(dir, from)
		}
	}
	return links
}

// vars returns the variables that make the agent use the state folder.
func (l Layout) vars(state string, env []string) []string {
	vars := slices.Clone(l.Env)
	if l.Var != "" {
		vars = append(vars, l.Var+"="+state)
	}
	if l.Login != "" {
		vars = append(vars, l.Login+"="+cmp.Or(lookup(env, l.Login), lookup(env, l.Var)))
	}
	return vars
}

// lookup returns the last value of a variable.
func lookup(env []string, name string) string {
	for _, v := range slices.Backward(env) {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// minKey keeps a value such as MAX_TOKEN=4096 from being taken for a key.
const minKey = 16

// keysIn returns the values of the variables that are named like credentials.
func keysIn(env []string) (keys []string) {
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		credential := slices.ContainsFunc([]string{"API_KEY", "ACCESS_KEY", "TOKEN", "TOKEN_BEDROCK", "SECRET", "PASSWORD"}, func(end string) bool { return strings.HasSuffix(name, end) })
		if credential && len(value) >= minKey {
			keys = append(keys, value)
		}
	}
	return keys
}
