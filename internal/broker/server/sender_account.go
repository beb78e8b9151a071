package server

import (
	"fmt"
	"math"
	"strings"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"golang.org/x/sys/unix"
)

// Limits of what clients may take of the embedded server. Anybody who reaches its
// listener may send mail, so these are what strangers can cost a node.
const (
	// maxSenders is the number of senders that are connected to the fleet's servers
	// at once. Each program that sends mail needs one connection.
	maxSenders = 128
	// maxSenderSubs bounds the subscriptions of one sender. It needs one, for its
	// acknowledgements. Senders may watch each other's, so that one mail costs the
	// server at most maxSenders times this many copies of some 100 bytes.
	maxSenderSubs = 8
	// maxClients bounds all connections of one server, also those that have not yet
	// said who they are, for which they have two seconds. A node needs three connections,
	// so it is far more than a fleet has.
	maxClients = 8192
)

// clientLimit is maxClients, or less where this process may open fewer files: half of
// them stay for the API, the streams and the seats' programs.
func clientLimit() int {
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) != nil {
		return maxClients
	}
	return int(min(maxClients, max(1, min(files.Cur, math.MaxInt32)/2)))
}

// mailSubjects are what a sender may publish to: the mailboxes of any seat that are read. No
// program reads a control mailbox, so mail there would wait for ever. Not {p}.agent.>, since
// markers are under {p}.agent._log.
func mailSubjects(prefix string) []string {
	agent := prefix + ".agent.*."
	return []string{agent + "inbox", agent + "reflect"}
}

// nodesAccount is NATS' global account. The streams have always been there.
const nodesAccount = "$G"

// letSendersIn admits every client as a sender of mail, in an account of its own.
//
// Permissions alone do not keep a sender to mail: the server writes its
// acknowledgement to whatever subject the sender names, past all permissions, even
// into FLEET. From another account that subject leads back to that account.
func letSendersIn(opts *natsserver.Options, prefix string) error {
	services := func(format string) string {
		each := make([]string, 0, len(mailSubjects(prefix)))
		for _, subject := range mailSubjects(prefix) {
			each = append(each, fmt.Sprintf(format, subject))
		}
		return strings.Join(each, ", ")
	}
	// Through NATS' own configuration, the only way to an account's limits. It cannot
	// name the global account.
	var parsed natsserver.Options
	err := parsed.ProcessConfigString(fmt.Sprintf(`accounts {
		NODES: { jetstream: enabled, exports: [%s] }
		SENDERS: { imports: [%s], limits: { max_connections: %d, max_subscriptions: %d } }
	}`, services("{service: %q, accounts: [SENDERS]}"), services("{service: {account: NODES, subject: %q}}"), maxSenders, maxSenderSubs))
	if err != nil {
		return fmt.Errorf("the accounts of the embedded broker: %w", err)
	}
	client := &natsserver.User{Username: clientUser, Permissions: &natsserver.Permissions{
		Publish:   &natsserver.SubjectPermission{Allow: mailSubjects(prefix)},
		Subscribe: &natsserver.SubjectPermission{Allow: []string{"_INBOX.>"}},
	}}
	for _, account := range parsed.Accounts {
		if account.Name == "NODES" {
			account.Name = nodesAccount
		} else {
			client.Account = account
		}
	}
	opts.Accounts = parsed.Accounts
	opts.Users = append(opts.Users, client)
	opts.NoAuthUser = clientUser
	return nil
}
