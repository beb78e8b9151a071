package email

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	keptStamps = 256
	maxStamps  = 4096 // in a burst, and while renumbered messages are read
	burst      = 60   // seconds in which the order of arrivals says nothing
	// refillTime is how long after a renumbering old messages may still be copied in, as in a migration.
	refillTime = 24 * 60 * 60

	maxSenders  = 1024
	maxDeferred = 64
	deferFor    = 24 * 60 * 60
)

// A position is how far an account has been read. Its methods do no I/O.
type position struct{ events.EmailRead }

// A listed message is known only by the server's numbers.
type listed struct {
	uid     uint32
	arrived int64 // INTERNALDATE
}

func accountKey(a *company.EmailAccount) string { return digest(a.Address, a.User, a.Folder) }

// begin returns the position of a first connection, which found these messages. The newest are still to be read, but
// only to be recognized later.
func begin(a *company.EmailAccount, validity uint32, found []listed, now time.Time) position {
	p := position{events.EmailRead{Account: accountKey(a), Server: a.IMAP.Addr, UIDValidity: validity, Began: now.Unix()}}
	for i, m := range found {
		if p.Backlog = m.uid; i < len(found)-keptStamps {
			p.UID, p.Horizon = m.uid, max(p.Horizon, min(m.arrived, p.Began))
		}
	}
	return p
}

// void reports whether p's UIDs mean nothing to this server. One that was restored from a backup may keep its
// UIDVALIDITY, and give out UIDs again. next is 0 if the server does not say.
func (p *position) void(server string, validity, next uint32) bool {
	return p.Server != server || p.UIDValidity != validity || next != 0 && next <= p.UID
}

// renumber starts over in a folder that holds these messages.
func (p *position) renumber(server string, validity uint32, found []listed, now time.Time) {
	if p.UID < p.Backlog { // some of it has no stamp
		p.Horizon = max(p.Horizon, p.Began)
	}
	p.Server, p.UIDValidity, p.RenumberedAt = server, validity, now.Unix()
	p.UID, p.Backlog, p.Renumbered, p.Deferred = 0, 0, 0, nil
	if len(found) > 0 {
		p.Renumbered = found[len(found)-1].uid
	}
}

// old reports whether a message was read under an earlier UID, to judge by the time of its arrival.
func (p *position) old(uid uint32, arrived int64, now time.Time) bool {
	doubtful := uid <= p.Renumbered || p.RenumberedAt != 0 && now.Unix() < p.RenumberedAt+refillTime
	return doubtful && p.Horizon != 0 && arrived <= p.Horizon
}

// arrival returns when a message arrived. Copying a mailbox may reset INTERNALDATE, but not what the header says.
func arrival(m listed, h Heading) int64 {
	if h.Stamped.IsZero() {
		return m.arrived
	}
	return min(m.arrived, h.Stamped.Unix())
}

// stamp tells a message from its copy that came through a list, which may arrive first.
func (h Heading) stamp() string { return digest(h.Key, h.Automatic) }

func (p *position) knows(key string) bool {
	return slices.ContainsFunc(p.Recent, func(s events.EmailStamp) bool { return s.Key == key })
}

// remember adds a stamp. The oldest give way to the horizon, which must not pass a message that is yet to be read.
func (p *position) remember(key string, arrived int64) {
	i, _ := slices.BinarySearchFunc(p.Recent, arrived+1, func(s events.EmailStamp, at int64) int { return cmp.Compare(s.Arrived, at) })
	p.Recent = slices.Insert(p.Recent, i, events.EmailStamp{Key: key, Arrived: arrived})
	settled := p.UID >= p.Renumbered
	for len(p.Recent) > maxStamps || len(p.Recent) > keptStamps && settled && p.Recent[0].Arrived < arrived-burst {
		p.Horizon, p.Recent = max(p.Horizon, p.Recent[0].Arrived), p.Recent[1:]
	}
}

// pass moves past a message that has been dealt with.
func (p *position) pass(uid uint32) {
	p.UID = max(p.UID, uid)
	p.Deferred = slices.DeleteFunc(p.Deferred, func(d events.EmailRetry) bool { return d.UID == uid })
}

// postpone moves past a message that cannot be read, and queues it last for a retry. It does nothing if the queue is
// full, since then the server is at fault. It drops a message that has waited too long, and reports that.
func (p *position) postpone(uid uint32, now time.Time) (dropped bool) {
	retry := events.EmailRetry{UID: uid, Since: now.Unix()}
	if i := slices.IndexFunc(p.Deferred, func(d events.EmailRetry) bool { return d.UID == uid }); i >= 0 {
		retry = p.Deferred[i]
	} else if len(p.Deferred) >= maxDeferred {
		return false
	}
	if p.pass(uid); now.Unix() >= retry.Since+deferFor {
		return true
	}
	p.Deferred = append(p.Deferred, retry)
	return false
}

// counted returns today's count of a senderKey, or of the key of a trail.
func (p *position) counted(key string, now time.Time) int {
	if i := p.counter(key); i >= 0 && p.Day == dayOf(now) {
		return p.Senders[i].Messages
	}
	return 0
}

// count adds n to a key's count. Those that have been silent longest give way, and a loop is never silent.
func (p *position) count(key string, n int, now time.Time) {
	n += p.counted(key, now)
	if p.Day != dayOf(now) {
		p.Day, p.Senders = dayOf(now), nil
	}
	if i := p.counter(key); i >= 0 {
		p.Senders = slices.Delete(p.Senders, i, i+1)
	}
	p.Senders = append(p.Senders[max(len(p.Senders)+1-maxSenders, 0):], events.EmailCount{Sender: key, Messages: n})
}

func (p *position) counter(key string) int {
	return slices.IndexFunc(p.Senders, func(c events.EmailCount) bool { return c.Sender == key })
}

// senderKey ignores a +tag, which some robots change with each message.
func senderKey(from string) string {
	mailbox, domain, _ := strings.Cut(from, "@")
	mailbox, _, _ = strings.Cut(mailbox, "+")
	return digest(mailbox, domain)
}

func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }
