package company

import (
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// The channels through which a person gets notices.
const (
	ViaSlack = "slack"
	ViaEmail = "email"
)

const (
	maxDeputies = 20
	maxURL      = 200
	maxWait     = 365 * 24 * time.Hour
)

// ChannelsOf returns the channels through which the seat NoticesFrom writes to a human role: those that both have,
// unless the role's notify lists fewer.
func (c Company) ChannelsOf(handle string) []string {
	person, _ := c.Role(handle)
	return slices.DeleteFunc([]string{ViaSlack, ViaEmail}, func(via string) bool {
		problem, _ := c.lacks(person, via)
		return problem != "" || person.Notify != nil && !slices.Contains(person.Notify, via)
	})
}

// lacks returns why a person cannot get notices through a channel, or "".
func (c Company) lacks(person Role, via string) (problem, fix string) {
	switch from, _ := c.Role(c.NoticesFrom); {
	case via != ViaSlack && via != ViaEmail:
		return strictyaml.Quote(via) + " is not a channel for notices", "write slack or email"
	case c.NoticesFrom == "":
		return "no seat sends notices", fixNoticesFrom
	case via == ViaSlack && person.SlackUser == "":
		return person.Handle + " has no slack_user", "write slack_user: and the member ID from the person's profile"
	case via == ViaEmail && person.Email == "":
		return person.Handle + " has no email", "write email: and the person's address"
	case via == ViaSlack && from.Slack == nil:
		return c.NoticesFrom + ", which sends the notices, has no slack", "give that seat a Slack app, or remove slack here"
	case via == ViaEmail && from.EmailAccount == nil:
		return c.NoticesFrom + ", which sends the notices, has no email_account", "give that seat an email_account, or remove email here"
	}
	return "", ""
}

const fixNoticesFrom = "write notices_from: under company, and a seat that has slack or an email_account"

// keys are the values of a map whose keys have been checked.
type keys map[string]strictyaml.Place

// readNotices reads the keys about notices and deadlines. They refer to each other, so all roles must have been read.
func (c *Company) readNotices(root strictyaml.Place) {
	top := maps.Collect(root.Children())
	settings, hasSettings := top["company"]
	roles, hasRoles := top["roles"]
	if !hasSettings || !hasRoles {
		return
	}
	c.readSender(maps.Collect(settings.Children()))
	seats := map[*Role]keys{}
	readers := c.mailboxReaders()
	i := 0
	for _, n := range roles.Children() {
		if i == len(c.Roles) {
			break
		}
		role, fields := &c.Roles[i], keys(maps.Collect(n.Children()))
		if i++; role.Kind == Human {
			fields.refuse("a human has no jobs", "deputies", "remind_after", "decide_within")
			c.readNotify(role, fields, readers)
		} else {
			fields.refuse("is only for humans", "notify")
			c.readDeputies(role, fields)
			c.readDeadlines(role, fields)
			seats[role] = fields
		}
	}
	for seat, fields := range seats { // the report sorts its problems
		c.readEscalation(seat, fields)
		c.readPromptEditors(seat, fields)
	}
}

func (k keys) refuse(why string, names ...string) {
	for _, name := range names {
		if n, ok := k[name]; ok {
			n.Refuse(why, "remove "+name)
		}
	}
}

func (c *Company) readSender(settings keys) {
	if n, ok := settings["url"]; ok {
		c.URL = readPublicURL(n)
	}
	n, ok := settings["notices_from"]
	if ok {
		c.NoticesFrom, ok = n.Text()
	}
	switch from, _ := c.Role(c.NoticesFrom); {
	case !ok:
	case from.Kind != Agent:
		n.Refuse("the company has no seat "+strictyaml.Quote(c.NoticesFrom), c.suggest(c.NoticesFrom, Agent, "name a seat that has slack or an email_account"))
	case from.Slack == nil && from.EmailAccount == nil:
		n.Refuse(c.NoticesFrom+" has no channel to send notices through", "give it slack or an email_account, or name another seat")
	case from.EmailAccount != nil && c.URL == "":
		n.Warn("notices by e-mail will have no link to decide with", "write url: and the public address of the nodes")
	}
}

// suggest returns a fix that names the nearest handle if its role is of that kind.
func (c Company) suggest(handle string, kind Kind, otherwise string) string {
	for _, near := range c.Nearest(handle, 1) {
		if r, _ := c.Role(near); r.Kind == kind {
			return "write " + near
		}
	}
	return otherwise
}

// readPublicURL never quotes the URL, which may hold a password.
func readPublicURL(n strictyaml.Place) string {
	text, ok := n.Text()
	if !ok {
		return ""
	}
	const fix = "write the address under which people reach the nodes, such as https://tenure.shop.example"
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || len(text) > maxURL {
		n.Refuse("is not an https address", fix)
		return ""
	}
	switch ip, _ := netip.ParseAddr(u.Hostname()); {
	case u.User != nil || strings.ContainsAny(text, "?#"):
		n.Refuse("has more than a host and a path", fix)
	case u.Scheme == "http" && u.Hostname() != "localhost" && !ip.IsLoopback():
		n.Refuse("links that decide would travel unencrypted", "write https://; http is only for localhost")
	}
	return strings.TrimRight(u.String(), "/")
}

// oneOrMore is Place.Values for keys that have taken a single text from their first release on.
func oneOrMore(n strictyaml.Place, limit int) []strictyaml.Place {
	if n.IsText() {
		return []strictyaml.Place{n}
	}
	list, _ := n.List(limit)
	return list
}

func (c Company) readNotify(person *Role, fields keys, readers map[string][]*Role) {
	if n, ok := fields["notify"]; ok {
		person.Notify = []string{}
		for _, one := range oneOrMore(n, MaxArgs) {
			via, ok := one.Text()
			via = strings.ReplaceAll(strings.ToLower(via), "e-mail", ViaEmail)
			if problem, fix := c.lacks(*person, via); ok && problem != "" {
				one.Refuse(problem, fix)
			}
			person.Notify = append(person.Notify, via)
		}
	}
	n, ok := fields["email"]
	if !ok || c.NoticesFrom == "" || person.Email == "" {
		return
	}
	for _, seat := range readers[mailboxOf(person.Email)] {
		if seat.EmailAccount.Address != person.Email { // readEmail has refused the very same address
			n.Refuse(seat.Handle+" reads this mailbox, so its agent would get the person's notices", "give the person a mailbox that no seat logs in to")
		}
	}
}

// mailboxReaders returns the seats that read e-mail, by mailboxOf their address and their user.
func (c Company) mailboxReaders() map[string][]*Role {
	readers := map[string][]*Role{}
	for i := range c.Roles {
		a := c.Roles[i].EmailAccount
		if a == nil || a.IMAP.Addr == "" {
			continue
		}

		for _, mailbox := range slices.Compact([]string{mailboxOf(a.Address), mailboxOf(a.User)}) {
			readers[mailbox] = append(readers[mailbox], &c.Roles[i])
		}
	}

	return readers
}

// mailboxOf drops the +tag of an address, and the dots that Gmail ignores.
func mailboxOf(address string) string {
	name, domain, _ := strings.Cut(strings.ToLower(address), "@")
	name, _, _ = strings.Cut(name, "+")
	if domain == "gmail.com" || domain == "googlemail.com" {
		name, domain = strings.ReplaceAll(name, ".", ""), "gmail.com"
	}
	return name + "@" + domain
}

func (c Company) readDeputies(seat *Role, fields keys) {
	n, ok := fields["deputies"]
	if !ok {
		return
	}
	for _, one := range oneOrMore(n, maxDeputies) {
		handle, ok := one.Text()
		switch deputy, _ := c.Role(handle); {
		case !ok || slices.Contains(seat.Deputies, handle):
		case deputy.Kind != Human:
			one.Refuse("the company has no human role "+strictyaml.Quote(handle), c.suggest(handle, Human, "name a role with kind: human"))
		case deputy.Seats != nil && !slices.Contains(deputy.Seats, seat.Handle):
			one.Refuse("the seats of "+handle+" do not include "+seat.Handle, "add "+seat.Handle+" to that role's seats")
		default:
			seat.Deputies = append(seat.Deputies, handle)
		}
	}
}

func (c Company) readDeadlines(seat *Role, fields keys) {
	read := func(key string) (d time.Duration) {
		n, ok := fields[key]
		if ok {
			d, ok = n.Duration()
		}
		if ok && (d < time.Second || d > maxWait) {
			n.Refuse("must be between 1s and 365d", "write a time such as 4h, or remove "+key)
		}
		return d
	}
	seat.RemindAfter, seat.DecideWithin = read("remind_after"), read("decide_within")
	switch n := fields["remind_after"]; {
	case seat.RemindAfter <= 0:
	case c.NoticesFrom == "":
		n.Refuse("no seat sends notices", fixNoticesFrom)
	case seat.DecideWithin > 0 && seat.RemindAfter >= seat.DecideWithin:
		n.Refuse("the reminder would come after decide_within has ended the job", "write a shorter time")
	}
}
