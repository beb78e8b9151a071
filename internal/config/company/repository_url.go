package company

import (
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// The values of repository.api.
const (
	forgeGitHub = "github"
	forgeGitea  = "gitea"
)

const (
	gitHubHost      = "github.com"
	writeRepository = "write the repository's web address, such as https://github.com/OWNER/NAME"
)

var (
	sshAddress = lazy.Regexp(`^((git\+)?ssh://|git://|[\w.-]+@[\w.-]+:)`)
	// repositoryPath matches /OWNER/NAME, perhaps after the folders under which a forge is served.
	repositoryPath = lazy.Regexp(`^(/[\w.~-]+)*(/[\w.-]{1,100}){2}$`)
	// forgePages follow OWNER/NAME in the addresses that people copy from Gitea.
	forgePages = []string{
		"actions", "activity", "blob", "branches", "commit", "commits", "compare", "issues", "labels", "milestones", "packages",
		"projects", "pull", "pulls", "raw", "releases", "settings", "src", "tags", "tree", "wiki",
	}
)

// readForge reads a repository's url and api, which depend on each other.
func readForge(fields strictyaml.Map) (address, api string) {
	named, hasAPI := fields.Get("api")
	if hasAPI {
		api = readForgeAPI(named)
	}
	if n, ok := fields.Require("url", writeRepository); ok {
		address = readRepositoryURL(n, api)
	}

	switch {
	case address == "":
	case !strings.HasPrefix(address, "https://"+gitHubHost+"/"):
		fields.Require("api", "write api: gitea for Gitea and Forgejo, or api: github for GitHub Enterprise")
	case api == forgeGitea:
		named.Refuse("is not the API of "+gitHubHost, "remove api")
	default:
		api = forgeGitHub
	}

	return address, api
}

func readForgeAPI(n strictyaml.Place) string {
	api, ok := n.Word(forgeGitHub, forgeGitea, "forgejo", "codeberg")
	switch {
	case !ok, api == forgeGitHub, api == forgeGitea:
	case api == "forgejo", api == "codeberg":
		n.Refuse(api+" has Gitea's API", "write gitea")
	default:
		n.Refuse("is not a known kind of forge", "write github or gitea")
	}
	return api
}

// readRepositoryURL returns an address that ends with /OWNER/NAME, or "" if it is refused. It never quotes the text, which
// may have a credential.
func readRepositoryURL(n strictyaml.Place, api string) string {
	text, ok := n.Text()
	text = strings.TrimSpace(text)
	u, err := url.Parse(text)

	switch {
	case !ok:
	case sshAddress.MatchString(text):
		n.Refuse("is an address for ssh or git, and nodes use HTTP", writeRepository)
	case strings.Contains(text, "@"):
		n.Refuse("has a credential, and the company document is stored in the event log", "remove it with its @, and name a secret in token")
	case strings.ContainsAny(text, "${}"):
		n.Refuse("has a placeholder, which is not filled in here", "write the address itself")
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https", len(text) > maxRepositoryText:
		n.Refuse("is not a web address", writeRepository)
	case strings.ContainsAny(text, "?#"):
		n.Refuse("has a query or a fragment", "end it after /OWNER/NAME")
	default:
		return cleanRepositoryURL(n, u, api)
	}

	return ""
}

func cleanRepositoryURL(n strictyaml.Place, u *url.URL, api string) string {
	host := strings.ToLower(u.Host)
	if strings.TrimSuffix(strings.TrimPrefix(host, "www."), ":443") == gitHubHost {
		host = gitHubHost
		api = forgeGitHub
	}

	at, forCloning := strings.CutSuffix(strings.TrimRight(u.Path, "/"), ".git")
	parts := strings.Split(strings.TrimPrefix(at, "/"), "/")
	isPage := func(part string) bool { return slices.Contains(forgePages, part) }
	address := (&url.URL{Scheme: u.Scheme, Host: host, Path: at}).String()

	switch {
	case !repositoryPath.MatchString(at) || slices.Contains(parts, ".") || slices.Contains(parts, ".."):
		n.Refuse("does not end with /OWNER/NAME", writeRepository)
	case host == "api."+gitHubHost || strings.Contains(at, "/api/v1/repos/"):
		n.Refuse("is an address of the API", writeRepository)
	case api == forgeGitHub && len(parts) > 2:
		n.Refuse("is a page of the repository", "end it after /OWNER/NAME")
	case !forCloning && slices.ContainsFunc(parts[2:], isPage):
		n.Refuse("looks like a page of the repository", "end it after /OWNER/NAME, or add .git if it does end there")
	case host == gitHubHost && u.Scheme == "http":
		n.Refuse("would send the token to GitHub unencrypted", "write https://")
	case unencrypted(address):
		n.Warn("the token and the code are sent to it unencrypted", "write https://")
		return address
	default:
		return address
	}

	return ""
}
