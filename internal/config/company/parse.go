package company

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// maxRoles is not a policy: a document of MaxDocument bytes cannot hold more.
const maxRoles = MaxDocument / len("{handle:a}")

// Parse reads a company document, YAML or JSON; name is what problems call it.
// The error is always Problems and then the Company is zero: nothing of a
// document with a problem is used.
func Parse(name string, doc []byte) (Company, error) {
	return parse(strictyaml.Parse, name, doc, func(root strictyaml.Place) {
		refuseSecrets(root)
		refuseDottedCounts(root)
		refuseImpossibleApprovals(root)
	})
}

// ParseApplied is Parse for a document from the log. It takes what earlier builds took and Parse refuses now.
func ParseApplied(name string, doc []byte) (Company, error) {
	return parse(strictyaml.ParseApplied, name, doc, func(strictyaml.Place) {})
}

// A yamlReader is strictyaml.Parse or strictyaml.ParseApplied.
type yamlReader func(name string, doc []byte, maxBytes int) (strictyaml.Place, *strictyaml.ProblemReport, bool)

// parse reads a document. newer reports what earlier builds accepted.
func parse(read yamlReader, name string, doc []byte, newer func(root strictyaml.Place)) (Company, error) {
	root, report, ok := read(name, doc, MaxDocument)
	if !ok {
		return Company{}, report.Err()
	}
	c := readCompany(root)
	newer(root)
	if err := report.Err(); err != nil {
		return Company{}, err
	}
	return c, nil
}

func readCompany(root strictyaml.Place) Company {
	var c Company
	fields, ok := root.FieldsOr(adviseOnTemplates, "company", "providers", "servers", "hooks", "callbacks", "integrations", "estate", "retention", "archive", "roles")
	if !ok {
		return c
	}
	if n, ok := fields.Require("company", "write company: {name: …}"); ok {
		c.readSettings(n)
	}
	if n, ok := fields.Get("providers"); ok {
		c.Providers = readProviders(n)
	}
	named := declarations{providers: c.Providers}
	if n, ok := fields.Get("servers"); ok {
		named.servers = readServers(n)
	}
	if n, ok := fields.Require("roles", "write roles: and one '- handle: …' a role, or roles: []"); ok {
		c.Roles = readRoles(n, named)
		c.checkBudgets(n)
	}
	c.places = make(map[string]int, len(c.Roles))
	for i, r := range c.Roles {
		c.places[r.Handle] = i
		c.usesRequester = c.usesRequester || r.usesRequester()
	}
	c.Integrations = readIntegrations(fields, c.Roles)
	retention, keepVersions := readRetention(fields)
	c.retention, c.Estate = retention, readEstate(fields, keepVersions)
	if n, ok := fields.Get("roles"); ok {
		c.checkDocuments(n)
		c.checkJournals(n)
	}
	c.inheritTimezone()
	if n, ok := fields.Get("callbacks"); ok {
		c.Callbacks = readCallbacks(n)
	}
	if n, ok := fields.Get("hooks"); ok {
		c.Hooks = readHooks(n, c)
	}
	checkPostTo(root, c)
	c.readNotices(root)
	c.readAlerts(fields)

	c.Archive = readArchive(fields, c.Roles)

	return c
}

// adviseOnTemplates returns the fix for a key under which files of other programs keep their anchors, and otherwise "".
func adviseOnTemplates(key string) string {
	if strings.HasPrefix(key, "x-") || strings.HasPrefix(key, ".") || slices.Contains([]string{"anchors", "defaults", "templates"}, key) {
		return "define an anchor where its value is first used, as in '- &coder' for the first role and '- <<: *coder' for the next"
	}

	return ""
}

// readSettings reads the map under the key company.
func (c *Company) readSettings(n strictyaml.Place) {
	fields, ok := n.Fields("name", "url", "notices_from", "alerts", "timezone", "budget", "loop_limit")
	if !ok {
		return
	}
	c.Name = readName(fields)
	c.readSpending(fields)
	warnOfDottedDollars(fields)
	if n, ok := fields.Get("timezone"); ok {
		c.Timezone = readTimezone(n)
	}
}

func readName(fields strictyaml.Map) string {
	n, ok := fields.Require("name", "write name: and the company's name")
	if !ok {
		return ""
	}
	name, ok := n.Text()
	switch {
	case !ok:
	case strings.TrimSpace(name) == "":
		n.Refuse("is empty", "write the company's name; every agent id is made from it")
	default:
		line(n, name, MaxName)
	}
	return name
}

// line refuses text that is not a single short line without blanks around it.
func line(n strictyaml.Place, text string, limit int) {
	switch {
	case len(text) > limit:
		n.Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(text), limit), "shorten it")
	case strings.ContainsFunc(text, unicode.IsControl):
		n.Refuse(strictyaml.Quote(text)+" holds a line break or another control character", "write it on one line")
	case strings.TrimSpace(text) != text:
		n.Refuse(strictyaml.Quote(text)+" begins or ends with a blank", "write "+strictyaml.Quote(strings.TrimSpace(text)))
	}
}

// declarations are what a document names at its top, for roles to refer to.
type declarations struct {
	servers   map[string]ToolServer
	providers map[string]Provider
}

func readRoles(n strictyaml.Place, named declarations) []Role {
	list, ok := n.List(maxRoles)
	if !ok {
		return nil
	}
	roles := make([]Role, 0, len(list))
	lines := map[string]int{}
	people := &humans{slackUsers: map[string]string{}, emails: map[string]string{}}
	for _, one := range list {
		roles = append(roles, readRole(one, people, lines, named))
	}
	people.check(roles)
	people.checkSeats(roles)
	return roles
}

// notForHumans are the fields of a role that only an agent has.
var notForHumans = [...]struct{ field, why, fix string }{
	{"placement", "a human holds no seat, so there is nothing to place", "remove placement"},
	{"failover", "a human holds no seat, so there is nothing to move", "remove failover"},
	{"lease_ttl", "a human holds no seat, so there is no lease", "remove lease_ttl"},
	{"runner", "a human has no runner", "remove runner, or write kind: agent"},
	{"schedules", "a human has no mailbox", "remove schedules"},
	{"slack", "only an agent has a Slack app", "remove slack"},
	{"web", "only an agent has a web chat", "remove web"},
	{"repository", "only an agent works on issues", "remove repository"},
	{"allowance", "nobody writes to a human from outside", "remove allowance"},
	{"learning", "a human's seat remembers nothing", "remove learning"},
	{"memory", "a human's seat remembers nothing", "remove memory"},
	{"servers", "a human calls no tools", "remove servers"},
	{"tools", "a human calls no tools", "remove tools"},
	{"seat_tools", "a human calls no tools", "remove seat_tools"},
	{"documents", "only an agent answers from documents", "remove documents"},
	{"rules", "a human calls no tools", "remove rules"},
	{"bind", "a human calls no tools", "remove bind"},
	{"issuers", "a human calls no tools", "remove issuers"},
	{"approval_titles", "a human calls no tools", "remove approval_titles"},
	{"escalate_to", "only an agent hands conversations to a person", "move escalate_to into the agent's role"},
	{"escalate_within", "only an agent hands conversations to a person", "move escalate_within into the agent's role"},
	{"language", "only an agent sends fixed texts to customers", "move language into the agent's role"},
	{"texts", "only an agent sends fixed texts to customers", "move texts into the agent's role"},
	{"prompt_editors", "a human has no prompt", "move prompt_editors into the agent's role"},
	{"when_broken", "a human has no turns", "remove when_broken"},
	{"concurrency", "a human has no turns", "remove concurrency"},
	{"budget", "a human has no turns", "remove budget"},
	{"price", "a human has no turns", "remove price"},
}

// readRole reads one role. lines has the line of each handle so far.
func readRole(n strictyaml.Place, people *humans, lines map[string]int, named declarations) Role {
	role := Role{Kind: Agent}
	fields, ok := n.Retiring("confine").FieldsOr(roleFix, "handle", "title", "kind", "access", "seats", "budget", "price", "placement", "runner", "learning", "memory", "secrets", "env", "user", "dir", "limits", "network", "servers", "tools", "seat_tools", "when_broken", "supervisor", "deputies", "remind_after", "decide_within", "notify", "approve", "sandbox", "slack_user", "schedules", "web", "slack", "email", "email_account", "concurrency", "allowance", "failover", "lease_ttl",
		"rules", "bind", "issuers", "approval_titles", "escalate_to", "escalate_within", "language", "texts", "documents", "prompt_editors", "repository",
	)
	if !ok {
		return role
	}
	if h, ok := fields.Require("handle", "write handle: and a name such as team-lead"); ok {
		role.Handle = readHandle(h, lines)
	}
	if t, ok := fields.Get("title"); ok {
		if role.Title, ok = t.Text(); ok {
			line(t, role.Title, MaxTitle)
		}
	}
	kindKnown := true
	if k, ok := fields.Get("kind"); ok {
		role.Kind, kindKnown = readKind(k)
	}
	readEmail(&role, fields, people.emails)
	people.readAccess(&role, fields)
	if kindKnown && role.Kind == Human {
		for _, f := range notForHumans {
			if field, has := fields.Get(f.field); has {
				field.Refuse(f.why, f.fix)
			}
		}
		refuseProgram(fields, "a human has no programs", "secrets", "env", "user", "dir", "limits", "confine", "network")
		people.read(&role, fields, named.providers)
		return role
	}
	if placement, has := fields.Get("placement"); has {
		role.Placement = readPlacement(placement)
	}
	if runner, has := fields.Get("runner"); has {
		role.Runner = readRunner(runner, named.providers)
	} else if kindKnown {
		n.Refuse("an agent's seat has no runner", "write runner: "+runnerForms)
	}
	if learning, has := fields.Get("learning"); has {
		role.readLearning(learning)
	}
	if memory, has := fields.Get("memory"); has {
		role.MemoryScope = readMemory(memory)
	}
	readProgramOf(&role, fields)
	role.readConcurrency(fields)
	role.readFailover(fields)
	role.readSpending(fields)
	role.readWeb(fields)
	role.readTexts(fields)
	role.readAllowance(fields)
	warnOfDottedDollars(fields)
	readTriggersOf(&role, fields)
	refuseRenamedSecrets(fields, role.Secrets)
	useNodeNames(&role)
	role.readTools(fields, named.servers)
	role.readDocuments(fields)
	role.readRules(fields)
	role.readBind(fields)
	role.readApprovalTitles(fields)
	people.read(&role, fields, named.providers)
	role.checkExecModel(fields)
	role.readRetries(fields)

	return role
}

// readRetries reads when_broken. With a journal a further attempt goes on from the earlier one, so that is the default.
func (r *Role) readRetries(fields strictyaml.Map) {
	r.Again = r.Runner.Exec.Journal
	if broken, has := fields.Get("when_broken"); has {
		r.Again = readWhenBroken(broken)
	}
}

// readTools reads which tools the role's agent has.
func (r *Role) readTools(fields strictyaml.Map, servers map[string]ToolServer) {
	if names, has := fields.Get("servers"); has {
		r.Servers = serversOf(names, *r, servers)
	}
	chooseTools(fields, r.Servers)
	if names, has := fields.Get("seat_tools"); has {
		r.SeatTools = readSeatTools(names, *r)
	}
}

// readWhenBroken says whether a turn that broke after it acted is run again.
func readWhenBroken(n strictyaml.Place) (again bool) {
	text, ok := n.Word("again", "settle")
	if ok && text != "again" && text != "settle" {
		n.Refuse(strictyaml.Quote(text)+" does not say what becomes of a turn that breaks after it acted", "write again to run it again, told what was done, or settle to give it up")
	}
	return text == "again"
}

func readHandle(n strictyaml.Place, lines map[string]int) string {
	handle, ok := n.Text()
	if !ok {
		return ""
	}
	if events.ValidHandle(handle) != nil {
		fix := "write one such as team-lead"
		if slug := slugOf(handle); slug != "" {
			fix = "write " + slug
		}
		n.Refuse(strictyaml.Quote(handle)+" is not a handle: a handle is "+TokenRule, fix)
		return ""
	}
	if first, twice := lines[handle]; twice {
		n.Refuse(fmt.Sprintf("%s is used twice, at line %d and line %d", handle, first, n.Line()), "give each role its own handle")
		return ""
	}
	lines[handle] = n.Line()
	return handle
}

// slugOf makes a handle out of what was meant as one; "" when nothing is left.
func slugOf(s string) string {
	slug := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '_':
			return r
		case r >= 'A' && r <= 'Z':
			return r + 'a' - 'A'
		case r == '-', r == ' ', r == '.', r == '/':
			return '-'
		}
		return -1
	}, s)
	slug = strings.Trim(slug, "-_")
	if events.ValidHandle(slug) != nil {
		return ""
	}
	return slug
}

func readKind(n strictyaml.Place) (Kind, bool) {
	text, ok := n.Word(string(Agent), string(Human))
	if !ok {
		return Agent, false
	}
	if k := Kind(text); k == Agent || k == Human {
		return k, true
	}
	n.Refuse(strictyaml.Quote(text)+" is not a kind of role", "write agent or human")
	return Agent, false
}
