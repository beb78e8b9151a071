package email

import (
	"slices"

	"github.com/emersion/go-message/textproto"
)

// recipients tells the agent to whom a message was written. Their names are left out: they are any text that the sender
// likes, and more than the agent needs to know of people who have not written.
type recipients struct {
	To      []string `json:"to,omitempty"`
	Cc      []string `json:"cc,omitempty"`
	More    bool     `json:"more_recipients,omitempty"` // than To and Cc show
	Mailbox string   `json:"your_address,omitempty"`    // only if To or Cc has another
}

func recipientsOf(fields textproto.Header) (r recipients) {
	read := func(name string) (addresses []string) {
		found, more := addressesIn(fields, name)
		r.More = r.More || more
		for _, a := range found {
			addresses = append(addresses, a.Address)
		}
		return addresses
	}
	r.To, r.Cc = read("To"), read("Cc")
	return r
}

// seenBy adds the address of the seat's mailbox, if the agent has to tell it from others.
func (r recipients) seenBy(mailbox string) recipients {
	if slices.ContainsFunc(slices.Concat(r.To, r.Cc), func(address string) bool { return address != mailbox }) {
		r.Mailbox = mailbox
	}
	return r
}

// Overhears implements channel.Channel. A mailbox also gets messages that were written to others.
func (*Mailer) Overhears(to string) bool {
	_, isReply := parseRoute(to)
	return isReply
}
