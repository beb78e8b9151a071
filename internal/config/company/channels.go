package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// A channelKind is what the company file knows about a channel. Only scheme is required.
type channelKind struct {
	scheme string // of its addresses and senders
	// open reports whether strangers can reach the seat through the channel.
	open func(Role) bool
	// person returns the name after the scheme under which a human writes, or "". It is for channels that prove it.
	person func(Role) string
	// postTo checks post_to: SCHEME:NAME of a seat's hook or schedule, once the whole file is read.
	postTo func(c Company, seat Role, name string) (problem, fix string)
}

var channelKinds []channelKind

// addChannel is called by the init function in a channel's own file.
func addChannel(k channelKind) { channelKinds = append(channelKinds, k) }

// channelOf splits an address. The kind is the zero value if no channel has its scheme.
func channelOf(address string) (_ channelKind, name string) {
	for _, k := range channelKinds {
		if name, ok := strings.CutPrefix(address, k.scheme+":"); ok {
			return k, name
		}
	}
	return channelKind{}, ""
}

// reachable reports whether strangers can write to the seat through a channel.
func reachable(role Role) bool {
	return slices.ContainsFunc(channelKinds, func(k channelKind) bool { return k.open != nil && k.open(role) })
}

// HumanOf returns the human role that a mail's sender stands for: its handle, or its name on a channel that proves who
// writes, such as slack: and its SlackUser.
func (c Company) HumanOf(sender string) (handle string, ok bool) {
	if r, ok := c.Role(sender); ok && r.Kind == Human {
		return sender, true
	}
	if k, name := channelOf(sender); k.person != nil && name != "" {
		for _, r := range c.Roles {
			if k.person(r) == name {
				return r.Handle, true
			}
		}
	}
	return "", false
}

// ReplyAddress returns the reply address of mail for the value of post_to; "" if that is not set. A value without a
// scheme is a Slack channel.
func ReplyAddress(postTo string) string {
	if postTo == "" || strings.Contains(postTo, ":") {
		return postTo
	}
	return "slack:" + postTo
}

// readPostTo checks a Slack channel. Other addresses refer to the rest of the file, and are left to checkPostTo.
func readPostTo(n strictyaml.Place, role Role) string {
	to, ok := n.Text()
	switch k, _ := channelOf(to); {
	case !ok || k.postTo != nil:
	case strings.Contains(to, ":"):
		forms := []string{"a Slack channel's id such as C0123"}
		for _, k := range channelKinds {
			if k.postTo != nil {
				forms = append(forms, k.scheme+":NAME")
			}
		}
		n.Refuse(strictyaml.Quote(to)+" is not an address to post to", "write "+strings.Join(forms, ", or "))
	default:
		checkSlackChannel(n, role, to)
	}
	return to
}

// checkPostTo lets each channel check the values of post_to that have its scheme.
func checkPostTo(root strictyaml.Place, c Company) {
	seats := map[string]string{} // handles, by the path of a role or a hook
	root.EachText(func(n strictyaml.Place, handle string) {
		if path, key, _ := strings.Cut(n.Path(), "."); key == "handle" {
			seats[path] = handle
		} else if hook, ok := strings.CutSuffix(n.Path(), ".to"); ok && path == "hooks" {
			seats[hook] = handle
		}
	})
	root.EachText(func(n strictyaml.Place, to string) {
		path, isPostTo := strings.CutSuffix(n.Path(), ".post_to")
		if role, rest, _ := strings.Cut(path, "."); strings.HasPrefix(rest, "schedules[") && !strings.Contains(rest, ".") {
			path = role
		}
		seat, known := c.Role(seats[path])
		if k, name := channelOf(to); isPostTo && known && k.postTo != nil {
			if problem, fix := k.postTo(c, seat, name); problem != "" {
				n.Refuse(problem, fix)
			}
		}
	})
}
