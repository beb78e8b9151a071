package company_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const coder = `company: {name: Acme}
providers: {anthropic: {key: anthropic-key}}
roles:
  - handle: dev
    runner: {sandbox: {}, prompt: Run the tests before you finish.}
    concurrency: 30
    confine: strict
    network: none
    sandbox:
      command: [claude, -p, --allowedTools, "Bash,Edit,Write"]
      placement: any
      model_provider: anthropic
    repository: {url: "https://git.example/team/shop", api: gitea, token: forge, label: agent}
`

// Parts of coder that tests replace.
const (
	coderURL   = "https://git.example/team/shop"
	coderForge = coderURL + `", api: gitea, token: forge`
	coderLabel = "label: agent"
	onGitHub   = `https://github.com/a/b", `
)

func coderWith(was, is string) []byte { return []byte(strings.Replace(coder, was, is, 1)) }

func TestRepositoryIsRead(t *testing.T) {
	for _, c := range []struct{ was, is, want, warning string }{
		{"", "", "URL:" + coderURL + " API:gitea Token:forge AppID: AppKey: Label:agent Poll:30000 CheckRounds:3 Protect:[.github .gitea .forgejo] Base: Mention:false Status:false Propose:false} 2", ""},
		{"placement: any", "retries: 0", "} 0", ""},
		{coderURL, "HTTPS://Git.Example/team/shop.git/ ", "URL:" + coderURL + " ", ""},
		{coderURL, "https://a.example/git/team/shop/", "/git/team/shop ", ""},
		{coderURL, "https://a.example/git/team/wiki.git", "/git/team/wiki ", ""},
		{coderURL, "http://127.0.0.1:3000/team/issues", ":3000/team/issues ", ""},
		{coderURL, "http://git.example/a/b", "http://git.example/a/b ", "unencrypted"},
		{coderForge, `https://www.github.com/A/b.js", token: "${secret:t}"`, "https://github.com/A/b.js API:github Token:t ", ""},
		{coderForge, onGitHub + "app: {id: 12, key: k}", "Token: AppID:12 AppKey:k", ""},
		{coderForge, onGitHub + "api: GitHub, app: {id: Iv1.0123456789abcdef, key: k}", "AppID:Iv1.0", ""},
		{coderForge, onGitHub + "token: t, protect: [./.github/workflows, /a, a/, b//c]", "[.github/workflows a b/c]", ""},
		{coderLabel, "label: good first issue, poll: 1 min, check_rounds: 0", "first issue Poll:60000 CheckRounds:0", ""},
		{coderLabel, "label: a, protect: [.github/workflows, .gitea/workflows, .forgejo/workflows]", ".forgejo/workflows]", ""},
		{coderLabel, "label: a, protect: .gitea", "[.gitea]", "add .github, .forgejo"},
		{coderLabel, "label: a, protect: []", "Protect:[]", "add .github, .gitea, .forgejo"},
		{coderForge, onGitHub + "token: t, protect: [.GitHub/Workflows, a~, 'a:b', a@2/b, .gitignore, a.git]", "[.GitHub/Workflows a~ ", ""},
		{coderForge, onGitHub + "token: t, protect: [.github, ~/deploy]", "~/deploy]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, $HOME/deploy]", "$HOME/deploy]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, 'https://a.example/a/b/tree/main/ci']", "/main/ci]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, github.com/a/b/ci]", "/b/ci]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, 'git@a.example:a/b']", ":a/b]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, .git/hooks]", ".git/hooks]", "protects nothing"},
		{coderForge, onGitHub + "token: t, protect: [.github, .gitea .forgejo]", ".gitea .forgejo]", "is read as one path"},
		{coderForge, onGitHub + "token: t, protect: [.github, 'ci,deploy']", "ci,deploy]", "is read as one path"},
		{coderForge, onGitHub + "token: t, protect: [.github, '{ci,deploy}']", "{ci,deploy}]", "as a pattern"},
		{"model_provider: anthropic", "env: {T: '${secret:a}'}\n    secrets: {a: npm}", "Token:forge", ""},
	} {
		doc := coderWith(c.was, c.is)
		read, err := company.Parse("f", doc)
		if err != nil {
			t.Errorf("%s: %v", c.is, err)
			continue
		}

		box := read.Roles[0].Sandbox
		if got := fmt.Sprintf("%+v %d", box.Repository, box.Retries); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.is, got, c.want)
		}
		if got := company.Warnings("f", doc); (len(got) == 0) != (c.warning == "") || !strings.Contains(got.Error(), c.warning) {
			t.Errorf("%s: got the warnings %v, want %q", c.is, got, c.warning)
		}
	}
}

func TestRepositoryIsRefused(t *testing.T) {
	const password = "0123456789abcdef0123456789abcdef01234567"
	for _, c := range []struct{ was, is, want string }{
		{"handle: dev", "handle: dev.lock", "is not a handle"}, // which no branch could have
		{"concurrency: 30", "kind: human", "remove repository"},
		{"sandbox: {}", "agent: codex", "write runner: {sandbox: {}}"},
		{"network: none", "", "lets the sandbox clone"},
		{"placement: any", "provider: [ssh.py]", "remove sandbox.provider"},
		{"concurrency: 30", "env: {T: '${secret:a}'}\n    secrets: {a: forge}", "T would give"},
		{"model_provider: anthropic", "env: {T: 'x ${secret:a}'}\n    secrets: {a: forge}", "T would give"},
		{coderForge + ", label: agent}", onGitHub + "label: a, app: {id: 1, key: k}}\n    env: {T: '${secret:a}'}\n    secrets: {a: k}", "T would give"},
		{coderForge + ", label: agent}", onGitHub + "label: a, app: {id: 1, key: '${secret:a}'}}\n    secrets: {a: k}", "ambiguous"},
		{"concurrency: 30", "schedules: [{name: a, every: 1h, post_to: 'repository:team/shop#1'}]", "not an address to post to"},
		{"roles:", "hooks: {h: {to: dev, verify: github, secret: s, post_to: 'repository:team/shop#1'}}\nroles:", "not an address to post to"},
		{"repository: ", "repository: https://" + password + "@a/b/c # ", "is not a map"},
		{coderURL, "git@git.example:team/shop.git", "for ssh"},
		{coderURL, "ssh://git@git.example/team/shop", "for ssh"},
		{coderURL, "https://bot:" + password + "@git.example/a/b", "has a credential"},
		{coderURL, coderURL + "?token=" + password, "has a query"},
		{coderURL, coderURL + "/issues/3", "a page"},
		{coderURL, "https://github.com/a/b/discussions", "a page"},
		{coderURL, "https://git.example/api/v1/repos/a/b", "of the API"},
		{coderURL, "https://git.example/team", "does not end"},
		{coderURL, "https://git.example/team/..", "does not end"},
		{coderURL, "team/shop", "not a web address"},
		{coderURL, "http://github.com/a/b", "write https://"},
		{coderURL, "https://github.com/a/b", "remove api"},
		{"api: gitea,", "", "write api: gitea"},
		{"api: gitea", "api: Forgejo", "write gitea"},
		{"api: gitea", "api: gitlab", "github or gitea"},
		{"token: forge,", "", "name of a secret"},
		{"token: forge", "token: " + password, "is a token"},
		{"token: forge", "token: ghp_" + password, "is a token"},
		{"token: forge", "app: {id: 1, key: k}", "only for GitHub"},
		{coderForge, onGitHub + "token: t, app: {id: 1, key: k}", "keep one"},
		{coderForge, onGitHub + "app: {id: " + password + ", key: k}", "App ID"},
		{coderLabel, "label: ''", "is empty"},
		{coderLabel, "label: 'a,b'", "comma"},
		{coderLabel, "label: a, poll: 500ms", "from 1s"},
		{coderLabel, "label: a, check_rounds: -1", "from 0"},
		{coderLabel, "label: a, protect: ['ci/**']", "is a pattern"},
		{coderLabel, `label: a, protect: ['ci\run']`, "backslash"},
		{coderLabel, "label: a, protect: [../a]", "not a path"},
		{coderLabel, "label: a, protect: [/]", "not a path"},
		{coderLabel, "label: a, protect: [" + strings.Repeat("a,", 50) + "a]", "50"},
	} {
		_, err := company.Parse("f", coderWith(c.was, c.is))
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, password) {
			t.Errorf("%s: got %s, want %s and no password", c.is, got, c.want)
		}
	}
}

func FuzzRepositoryURL(f *testing.F) {
	f.Add(coderURL + ".git/")
	f.Add("http://[::1]:3000/git/a/b")
	f.Fuzz(func(t *testing.T, text string) {
		read, err := company.Parse("f", coderWith(`"`+coderURL+`"`, fmt.Sprintf("%q", text)))
		if err != nil {
			return
		}

		got := read.Roles[0].Sandbox.Repository.URL
		u, err := url.Parse(got)
		if err != nil || strings.ContainsAny(got, "@?#") || strings.Count(strings.Trim(u.Path, "/"), "/") == 0 {
			t.Errorf("%q is read as %q: %v", text, got, err)
		}
	})
}
