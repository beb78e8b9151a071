package company

import (
	"cmp"
	"fmt"
	"net"
	"net/mail"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/maildomain"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

const (
	defaultMaxReplies = 50
	maxMaxReplies     = 100_000
)

// EmailAccount is the account that a seat sends from, and may read.
type EmailAccount struct {
	Address    string      // in lower case
	Name       string      // shown beside the address; may be ""
	IMAP, SMTP EmailServer // IMAP is the zero value if the account only sends
	Folder     string
	Sent       string // the folder for copies of replies; "" for none
	User       string
	Password   string   // the name of its secret on the nodes; "" with OAuth
	OAuth      *OAuth   // nil with a password; its secrets have their names on the nodes
	Allow      []string // in lower case: addresses, @domain, or "*"
	Forms      []string // in lower case: addresses or @domain, whose Reply-To is the customer
	MaxReplies int      // to one sender in a day
}

// EmailServer is an IMAP or SMTP server.
type EmailServer struct {
	Addr string // host:port
	TLS  bool   // from the first byte, as opposed to STARTTLS
}

// Allows reports whether e-mail from a lower-case address may wake the seat.
func (a *EmailAccount) Allows(address string) bool { return listsSender(a.Allow, address) }

// IsForm reports whether a lower-case address is one of the company's own senders, whose Reply-To is the customer.
func (a *EmailAccount) IsForm(address string) bool { return listsSender(a.Forms, address) }

func listsSender(list []string, address string) bool {
	return slices.ContainsFunc(list, func(entry string) bool {
		return entry == "*" || entry == address || strings.HasPrefix(entry, "@") && strings.HasSuffix(address, entry)
	})
}

func init() {
	addChannel(channelKind{
		scheme: "mailto",
		open:   func(r Role) bool { return r.EmailAccount != nil && len(r.EmailAccount.Allow) > 0 },
		postTo: checkMailto,
	})
}

func checkMailto(c Company, seat Role, handle string) (problem, fix string) {
	switch person, _ := c.Role(handle); {
	case seat.EmailAccount == nil:
		return "the seat has no email_account to send from", "write email_account into its role, or remove post_to"
	case person.Kind != Human:
		return "the company has no human role " + strictyaml.Quote(handle), "write mailto: and the handle of a role with kind: human and an email"
	case person.Email == "":
		return handle + " has no email", "write email: and an address into that role"
	}
	return "", ""
}

// readEmail reads a role's keys email and email_account. uses says for each address so far who has it.
func readEmail(role *Role, fields strictyaml.Map, uses map[string]string) {
	// A seat that shared a mailbox would answer twice, or read what is meant for a person.
	claim := func(n strictyaml.Place, address string) {
		if other, taken := uses[address]; taken && address != "" {
			n.Refuse(address+" is already the address of "+other, "give each role an address of its own")
		}
		uses[address] = role.Handle
	}
	person, hasAddress := fields.Get("email")
	account, hasAccount := fields.Get("email_account")
	switch {
	case role.Kind == Human && hasAccount:
		account.Refuse("only an agent reads a mailbox", "write email: and the person's address")
	case role.Kind != Human && hasAddress:
		person.Refuse("is only for humans", "write email_account: {address: …, imap: …, smtp: …, password: …, allow: […]}")
	case hasAddress:
		role.Email, _ = readEmailAddress(person)
		claim(person, role.Email)
	case hasAccount:
		role.EmailAccount = readEmailAccount(account)
		claim(account, role.EmailAccount.Address)
	}
}

func readEmailAccount(n strictyaml.Place) *EmailAccount {
	a := &EmailAccount{MaxReplies: defaultMaxReplies}
	fields, ok := n.Fields("address", "imap", "smtp", "user", "password", "oauth", "allow", "forms", "sent", "max_replies")
	if !ok {
		return a
	}
	if at, ok := fields.Require("address", "write the mailbox's address, such as support@shop.example"); ok {
		a.Address, a.Name = readEmailAddress(at)
	}
	if at, ok := fields.Require("smtp", "write a URL such as smtps://smtp.shop.example"); ok {
		a.SMTP, _ = readEmailServer(at, "smtp", "587", "465")
	}
	a.User = a.Address
	if at, ok := fields.Get("user"); ok {
		if user, ok := at.Scalar(); ok && user != "" {
			line(at, user, 255)
			a.User = user
		}
	}
	readEmailLogin(a, fields)
	readInbound(a, n, fields)
	if at, ok := fields.Get("max_replies"); ok {
		if a.MaxReplies, ok = at.Int(); ok && (a.MaxReplies < 1 || a.MaxReplies > maxMaxReplies) {
			at.Refuse(fmt.Sprintf("must be between 1 and %d", maxMaxReplies), "write how many replies one sender may get in a day, such as 50")
		}
	}

	return a
}

// readInbound reads the keys that concern the IMAP server. An account without one only sends.
func readInbound(a *EmailAccount, account strictyaml.Place, fields strictyaml.Map) {
	if at, ok := fields.Get("allow"); ok {
		a.Allow = readAllowedSenders(at)
	}
	if at, ok := fields.Get("forms"); ok {
		a.Forms = readForms(at)
	}

	sent, hasSent := fields.Get("sent")
	_, hasIMAP := fields.Get("imap")
	if !hasIMAP && !hasSent && len(a.Allow)+len(a.Forms) == 0 {
		return
	}

	if at, ok := fields.Require("imap", "write a URL such as imaps://imap.shop.example; to send only, remove allow, forms and sent"); ok {
		a.IMAP, a.Folder = readEmailServer(at, "imap", "143", "993")
		a.Folder = cmp.Or(a.Folder, "INBOX")
		fields.Require("allow", `write who may wake the seat, such as [ada@shop.example, "@shop.example"], or ["*"]`)
	}
	if hasSent {
		a.Sent = readSentFolder(sent, a.Folder)
	}
}

var (
	domainPattern  = lazy.Regexp(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)
	mailboxPattern = lazy.Regexp(`^[!#-'*+./-9=?^-~-]{1,64}$`)
)

func validEmail(address string) bool {
	mailbox, domain, _ := strings.Cut(address, "@")
	return mailboxPattern.MatchString(mailbox) && domainPattern.MatchString(domain)
}

// readEmailAddress reads ada@shop.example or Ada <ada@shop.example>.
func readEmailAddress(n strictyaml.Place) (address, name string) {
	text, ok := n.Text()
	if !ok {
		return "", ""
	}
	parsed, err := mail.ParseAddress(text)
	if err != nil || !validEmail(strings.ToLower(parsed.Address)) || len(parsed.Name) > MaxTitle {
		n.Refuse(strictyaml.Quote(text)+" is not an e-mail address", "write one in ASCII, such as ada@shop.example")
		return "", ""
	}
	return strings.ToLower(parsed.Address), parsed.Name
}

// readEmailServer reads a URL of the protocol, with or without its final s. It never quotes the URL, which may hold
// a password.
func readEmailServer(n strictyaml.Place, protocol, port, tlsPort string) (_ EmailServer, folder string) {
	text, ok := n.Text()
	if !ok {
		return EmailServer{}, ""
	}
	fix := fmt.Sprintf("write %[1]ss://HOST, or %[1]s://HOST for STARTTLS", protocol)
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || u.Scheme != protocol && u.Scheme != protocol+"s" || u.Hostname() == "" {
		n.Refuse("is not the URL of an "+strings.ToUpper(protocol)+" server", fix)
		return EmailServer{}, ""
	}
	server := EmailServer{TLS: u.Scheme != protocol}
	if server.TLS {
		port, tlsPort = tlsPort, port
	}
	port, otherPort := cmp.Or(u.Port(), port), tlsPort
	folder = strings.Trim(u.Path, "/")
	switch number, err := strconv.ParseUint(port, 10, 16); {
	case u.User != nil:
		n.Refuse("has a user or a password", "write them under the keys user and password")
	case u.RawQuery != "" || u.Fragment != "" || folder != "" && protocol != "imap":
		n.Refuse("has more than a host and a port", fix)
	case err != nil || number == 0:
		n.Refuse("has no valid port", fix)
	case port == otherPort:
		n.Refuse("port "+port+" does not speak "+u.Scheme, fix)
	}
	server.Addr = net.JoinHostPort(strings.ToLower(u.Hostname()), port)
	return server, folder
}

// senderEntry returns text as an address or an @domain in lower case, or "" if it is neither.
func senderEntry(text string) string {
	entry := strings.ToLower(strings.TrimSpace(text))
	domain := strings.TrimPrefix(strings.TrimPrefix(entry, "*@"), "@")
	switch {
	case domainPattern.MatchString(domain) && (domain != entry || strings.Contains(domain, ".")):
		return "@" + domain
	case validEmail(entry) && !strings.Contains(entry, "*"):
		return entry
	}
	return ""
}

func readAllowedSenders(n strictyaml.Place) (allow []string) {
	list, _ := n.Values(maxAllowed)
	for _, one := range list {
		text, ok := one.Text()
		switch entry := senderEntry(text); {
		case !ok:
		case strings.TrimSpace(text) == "*":
			allow = append(allow, "*")
		case entry == "":
			one.Refuse(strictyaml.Quote(text)+" is neither an address nor a domain", `write ada@shop.example, "@shop.example" or "*"`)
		default:
			warnOfSender(one, entry)
			allow = append(allow, entry)
		}
	}
	return allow
}

func readForms(n strictyaml.Place) (forms []string) {
	const fix = "write the address from which the form sends, such as forms@shop.example"
	list, _ := n.Values(maxAllowed)
	for _, one := range list {
		text, ok := one.Text()
		switch entry := senderEntry(text); {
		case !ok:
		case strings.TrimSpace(text) == "*":
			one.Refuse("would let any stranger choose who gets the reply", fix)
		case entry == "":
			one.Refuse(strictyaml.Quote(text)+" is neither an address nor a domain", fix)
		case entry[0] == '@' && maildomain.IsPublic(entry[1:]):
			one.Refuse("anybody can get an address at "+entry[1:]+", and could then choose who gets the reply", fix)
		case entry[0] == '@':
			one.Warn("treats every sender at "+entry[1:]+" as a form, so the reply to a colleague's message goes to its Reply-To address", fix)
			forms = append(forms, entry)
		default:
			if strings.IndexAny(entry, "!-~") == 0 || looksLikePattern(entry) {
				one.Warn(strictyaml.Quote(entry)+" is taken for one address, because forms has no patterns or exceptions", fix)
			}
			forms = append(forms, entry)
		}
	}
	return forms
}

// readSentFolder reads the folder for copies. Many servers ignore the case of a folder's name.
func readSentFolder(n strictyaml.Place, read string) string {
	const fix = "write the name that the server gives the folder for sent mail, such as Sent, or remove the key"
	var text string
	if n.IsText() { // Text would advise putting true in quotes
		text, _ = n.Text()
	}
	folder := strings.Trim(text, "/")
	_, yesOrNo := units.Bool(text)
	switch {
	case folder == "" || yesOrNo || strings.Contains(folder, "://"):
		n.Refuse("is not the name of a folder", fix)
	case strings.EqualFold(folder, read):
		n.Refuse("is the folder that the seat reads", fix)
	default:
		line(n, folder, 255)
	}
	return folder
}
