package company

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Defaults and limits of a role's repository.
const (
	defaultPoll        = 30 * time.Second
	maxPoll            = 24 * time.Hour // far below the age at which the poller ignores an event
	defaultCheckRounds = 3
	maxCheckRounds     = 100
	repositoryRetries  = 2
	maxProtected       = 50
	maxRepositoryText  = 255 // of the url, the label and each path; every version of a job's record repeats them
)

// workflowFolders are where forges look for workflows. GitHub reads only the first; the others fall back on it.
var workflowFolders = []string{".github", ".gitea", ".forgejo"}

var (
	// forgeToken matches the tokens of GitHub and Gitea, which could pass for the name of a secret.
	forgeToken = lazy.Regexp(`^(gh[pousr]_[A-Za-z0-9]{20}|github_pat_\w{20}|[0-9a-f]{40}$)`)
	// appID matches a GitHub App's number and its client id.
	appID = lazy.Regexp(`^([1-9]\d{0,17}|Iv[A-Za-z0-9.]{8,30})$`)
	// notInRepository matches a home folder, a variable, an address, a drive, and git's own folder.
	notInRepository = lazy.Regexp(`(?i)^(~|\$|[a-z][a-z0-9+.-]*:/|[^/]+@[^/]+:|(www\.)?github\.com/)|(^|/)\.git(/|$)`)
)

// Only people with write access start work, so the channel is not open to strangers.
func init() { addChannel(channelKind{scheme: "repository"}) }

// repository returns nil if the role has none.
func (r Role) repository() *events.RepositorySpec {
	if r.Sandbox == nil {
		return nil
	}
	return r.Sandbox.Repository
}

// readRepository reads the key repository into the role's sandbox, which must have been read.
func (r *Role) readRepository(role strictyaml.Map) {
	n, has := role.Get("repository")
	if !has {
		return
	}

	repo := readRepositorySpec(n)
	switch {
	case r.Runner.kind != runners.Sandbox:
		n.Refuse("needs a runner that hands each issue to the sandbox", "write runner: {sandbox: {}}")
	case r.Sandbox == nil: // checkToolless has asked for one
	case !r.Sandbox.Local():
		n.Refuse("works only with a local sandbox, because the node's proxy holds the token", "remove sandbox.provider or repository")
	case r.Network == nil:
		n.Refuse("needs the role's network, whose proxy lets the sandbox clone", "add network: none to the role, or list the other hosts that the command needs")
	}
	if repo == nil || r.Sandbox == nil {
		return
	}

	r.Sandbox.Repository = repo
	sandbox, _ := role.Get("sandbox")
	if len(placesAt(sandbox, "retries")) == 0 {
		r.Sandbox.Retries = repositoryRetries
	}

	if env, has := role.Get("env"); has {
		r.checkRepositoryEnv(env, r.Env)
	}
	for _, env := range placesAt(sandbox, "env") {
		r.checkRepositoryEnv(env, r.Sandbox.Env)
	}
}

// checkRepositoryEnv refuses the variables that have the repository's secret.
func (r Role) checkRepositoryEnv(n strictyaml.Place, env map[string]string) {
	withheld := cmp.Or(r.repository().Token, r.repository().AppKey)
	isWithheld := func(name string) bool { return withheld != "" && r.Secrets[name] == withheld }

	for _, name := range slices.Sorted(maps.Keys(env)) {
		if slices.ContainsFunc(secretsIn(env[name]), isWithheld) {
			n.Refuse(name+" would give the command the repository's secret, with which it could push", "remove it; the node clones and pushes for the command")
		}
	}
}

func readRepositorySpec(n strictyaml.Place) *events.RepositorySpec {
	if isScalar(n) { // not quoted, since an address may have a password
		n.Refuse("is not a map", "write {url: its web address, token: the name of a secret, label: agent}")
		return nil
	}
	fields, ok := n.Fields("url", "api", "token", "app", "label", "poll", "check_rounds", "protect", "base", "mention", "status", "propose")
	if !ok {
		return nil
	}

	repo := &events.RepositorySpec{Label: readIssueLabel(fields), Poll: readPoll(fields), CheckRounds: readCheckRounds(fields)}
	repo.URL, repo.API = readForge(fields)
	repo.Protect = readProtect(fields, repo.API)
	repo.Base = readBase(fields)
	repo.Mention = readSwitch(fields, "mention")
	repo.Status = readSwitch(fields, "status")
	repo.Propose = readPropose(fields)

	_, hasToken := fields.Get("token")
	switch app, hasApp := fields.Get("app"); {
	case !hasApp:
		repo.Token = requireForgeSecret(fields, "token")
	case hasToken:
		n.Refuse("has both token and app", "keep one")
	case repo.API == forgeGitea:
		app.Refuse("is only for GitHub", "write token: and the name of the secret that has a bot's token")
	default:
		repo.AppID, repo.AppKey = readApp(app)
	}

	return repo
}

// readSwitch reads a key that is false unless it is set.
func readSwitch(fields strictyaml.Map, key string) (on bool) {
	if n, has := fields.Get(key); has {
		on, _ = n.Bool()
	}

	return on
}

func readPropose(fields strictyaml.Map) bool {
	on := readSwitch(fields, "propose")
	if on {
		n, _ := fields.Get("propose")
		n.Warn("lets whoever can send mail to the seat run code in the repository's CI, also without write access",
			"let only trusted people, seats and schedules send to it, and give CI's secrets only to protected branches")
	}

	return on
}

func requireForgeSecret(fields strictyaml.Map, key string) string {
	name := requireSecretName(fields, key)
	if n, has := fields.Get(key); has && ValidSecret(name) && forgeToken.MatchString(name) {
		n.Refuse("is a token, and the company document is stored in the event log", "store the value on the nodes, and write only its name here")
	}
	return name
}

func readApp(n strictyaml.Place) (id, key string) {
	const fix = "copy the App ID or the Client ID from the app's settings, such as 123456"
	fields, ok := n.Fields("id", "key")
	if !ok {
		return "", ""
	}

	if at, has := fields.Require("id", fix); has {
		if id, ok = at.Scalar(); ok && !appID.MatchString(id) {
			at.Refuse("is not the id of a GitHub App", fix) // not quoted, since it may be the client secret
		}
	}

	return id, requireForgeSecret(fields, "key")
}

func readIssueLabel(fields strictyaml.Map) string {
	const fix = "write the label that marks the issues to work on, such as agent"
	n, ok := fields.Require("label", fix)
	if !ok {
		return ""
	}

	label, ok := n.Scalar()
	switch {
	case !ok:
	case strings.TrimSpace(label) == "":
		n.Refuse("is empty", fix)
	case strings.Contains(label, ","):
		n.Refuse("has a comma, so a forge would read it as several labels", "write one label without a comma")
	default:
		line(n, label, maxRepositoryText)
	}

	return label
}

func readPoll(fields strictyaml.Map) events.Millis {
	n, has := fields.Get("poll")
	if !has {
		return events.MillisOf(defaultPoll)
	}

	d, ok := n.Duration()
	if ok && (d < time.Second || d > maxPoll) {
		n.Refuse("must be from 1s to "+strictyaml.ShortDuration(maxPoll), "write one such as "+strictyaml.ShortDuration(defaultPoll))
	}
	return events.MillisOf(d)
}

func readCheckRounds(fields strictyaml.Map) int {
	n, has := fields.Get("check_rounds")
	if !has {
		return defaultCheckRounds
	}

	rounds, ok := n.Int()
	if ok && (rounds < 0 || rounds > maxCheckRounds) {
		n.Refuse(fmt.Sprintf("must be from 0 to %d", maxCheckRounds), "write how often failed checks may start the command again, such as 3")
	}
	return rounds
}

func readProtect(fields strictyaml.Map, api string) (paths []string) {
	n, has := fields.Get("protect")
	if !has {
		return slices.Clone(workflowFolders)
	}

	values, ok := n.Values(maxProtected)
	for _, value := range values {
		if p := readProtectedPath(value); !slices.Contains(paths, p) {
			paths = append(paths, p)
		}
	}

	if open := unprotectedWorkflows(paths, api); ok && len(open) > 0 {
		n.Warn("replaces the default, so the agent can change the workflows that CI runs with its secrets", "add "+strings.Join(open, ", "))
	}

	return paths
}

// readProtectedPath refuses what would match no file, and so would protect nothing.
func readProtectedPath(n strictyaml.Place) string {
	const fix = "write a file or a folder from the repository's root, such as deploy or ci/run.sh"
	text, ok := n.Scalar()
	clean := path.Clean("/" + text)[1:]

	switch {
	case !ok:
	case strings.ContainsAny(text, "*?") || strings.HasPrefix(text, "!"):
		n.Refuse(strictyaml.Quote(text)+" is a pattern, and paths are compared as they are written", fix)
	case strings.Contains(text, `\`):
		n.Refuse(strictyaml.Quote(text)+" has a backslash", "write / between folders")
	case clean == "" || slices.Contains(strings.Split(text, "/"), ".."):
		n.Refuse(strictyaml.Quote(text)+" is not a path below the repository's root", fix)
	default:
		line(n, clean, maxRepositoryText)
		switch {
		case notInRepository.MatchString(text): // not quoted, since an address may have a password
			n.Warn("does not look like a path in the repository, and so probably protects nothing", fix)
		case strings.ContainsAny(text, "[{"): // as in app/[id]
			n.Warn(strictyaml.Quote(text)+" protects only the path with exactly that name", "if it is meant as a pattern, list each path")
		case strings.ContainsAny(text, " ,;"):
			n.Warn(strictyaml.Quote(text)+" is read as one path", "if it is meant as several, write a list such as [.github, deploy]")
		}
	}

	return clean
}

// unprotectedWorkflows returns the forge's folders whose workflows the paths do not cover.
func unprotectedWorkflows(paths []string, api string) []string {
	folders := slices.Clone(workflowFolders)
	if api == forgeGitHub {
		folders = folders[:1]
	}

	return slices.DeleteFunc(folders, events.RepositorySpec{Protect: paths}.ProtectsWorkflows)
}

// ProtectedByDefault reports whether a path is one of those that repository.protect has unless the role sets it, or the folder of
// workflows in one.
func ProtectedByDefault(path string) bool {
	return slices.ContainsFunc(workflowFolders, events.RepositorySpec{Protect: []string{path}}.ProtectsWorkflows)
}
