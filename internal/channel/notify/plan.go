package notify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// After burstSize messages within burstWindow, further jobs wait that long for a digest.
	burstSize   = 3
	burstWindow = 30 * time.Second
	// After burstSize messages about one wait, the customer's further mail waits that long, and twice as long each time.
	firstPause = 5 * time.Minute

	keepOver  = time.Hour // for how long a link still tells the outcome
	maxListed = 2000      // jobs in one person's record; more wait for room
	maxAgain  = 3         // messages about one wait that the person's own actions cause, on one channel
	maxLinks  = 3         // of one job in one message; each node that tries to send it makes its own
)

// digestSize is how many jobs one message has. Slack allows 50 blocks.
var digestSize = map[string]int{company.ViaSlack: 10, company.ViaEmail: 100}

// Record is what one person has been sent.
type Record = events.NoticesRecorded

// A Wait is a job that a person may decide now, or a conversation in which she owes an answer.
type Wait struct {
	Seat, Job string
	Launch    int  // of a sandbox; in a conversation, the number of the newest mail that waits
	Earlier   int  // how many numbers before Launch belong to the same wait, which lasts until she replies
	Reminder  bool // remind_after has passed
}

// waitOf returns what a job waits for, and since when.
func waitOf(s *job.Summary) (w Wait, since time.Time, waits bool) {
	w = Wait{Seat: s.Handle, Job: s.ID(), Launch: s.Launch}
	t := s.Taking
	if t == nil {
		return w, timing.Later(s.Since, s.ApproveAfter), job.WaitsForPerson(s.Kind, s.State)
	}
	w.Launch, w.Earlier = t.Newest, len(t.Kept)-1
	if t.WaitingSince.Equal(s.Created) {
		w.Earlier = t.Newest // back to the taking itself, which has the number 0
	}
	if t.Undelivered > 0 { // a new wait: the notices before it say that she has replied
		w.Launch = max(t.Newest, t.Undelivered)
		w.Earlier = w.Launch - t.Undelivered
	}

	return w, t.WaitingSince, !t.WaitingSince.IsZero()
}

// covers reports whether j tells of w.
func (w Wait) covers(j events.NoticeJob) bool {
	return j.Job == w.Job && w.Launch-w.Earlier <= j.Launch && j.Launch <= w.Launch
}

type waitKey struct {
	job    string
	launch int
}

func keyOf(j events.NoticeJob) waitKey { return waitKey{j.Job, j.Launch} }

// mayDecide reports whether a person who has proved to be that role may decide a job through a notice. Whatever her
// access, these are only the jobs that name her.
func mayDecide(c company.Company, handle string, rights identity.Job) bool {
	role, _ := c.Role(handle)
	who := identity.OfPerson(handle, identity.Decide)
	if role.Seats != nil {
		who = who.LimitedTo(role.Seats...)
	}
	return role.Kind == company.Human && who.MayDecide(identity.Judge, rights)
}

// Waits returns for each person the jobs that she is to know of by now.
func Waits(c company.Company, jobs []*job.Summary, now time.Time) map[string][]Wait {
	waits := map[string][]Wait{}
	for _, s := range jobs {
		role, known := c.Role(s.Handle)
		if !job.WaitsForPerson(s.Kind, s.State) || !known || now.Before(s.ApproveAfter) { // a notice offers to approve
			continue
		}
		w, since, waiting := waitOf(s)
		if !waiting {
			continue
		}
		w.Reminder = role.RemindAfter > 0 && now.Sub(since) >= role.RemindAfter
		rights := approval.Rights(c, s.Record())
		people := []string{rights.Decider}
		if w.Reminder {
			people = append(people, rights.Deputies...)
		}
		for i, person := range people {
			if !slices.Contains(people[:i], person) && mayDecide(c, person, rights) {
				waits[person] = append(waits[person], w)
			}
		}
	}
	return waits
}

// clone returns a record that shares nothing that this package changes.
func clone(r Record) Record {
	r.Notices = slices.Clone(r.Notices)
	for i := range r.Notices {
		r.Notices[i].Jobs = slices.Clone(r.Notices[i].Jobs)
		for k := range r.Notices[i].Jobs {
			r.Notices[i].Jobs[k].Links = slices.Clone(r.Notices[i].Jobs[k].Links)
		}
	}
	return r
}

// addressesOf returns a digest of the person's address on each channel through which she gets notices.
func addressesOf(c company.Company, handle string) map[string]string {
	person, _ := c.Role(handle)
	all := map[string]string{company.ViaSlack: person.SlackUser, company.ViaEmail: person.Email}
	digests := map[string]string{}
	for _, via := range c.ChannelsOf(handle) {
		digests[via] = events.RowKey(all[via])
	}
	return digests
}

// Plan returns r with the messages that are due from that seat to those addresses, which are by channel, and without the
// messages that no longer matter. waits are all of the person's.
func Plan(r Record, from string, addresses map[string]string, waits []Wait, now time.Time) Record {
	r = clone(r)
	// What went to a former address has told the person nothing, and its links and buttons do not work.
	r.Notices = slices.DeleteFunc(r.Notices, func(n events.Notice) bool {
		former, present := r.Addresses[n.Via], addresses[n.Via]
		return former != "" && present != "" && former != present
	})
	open := map[string]Wait{}
	for _, w := range waits {
		open[w.Job] = w
	}
	listed := 0
	for _, n := range r.Notices {
		for i := range n.Jobs {
			if j := &n.Jobs[i]; open[j.Job].covers(*j) {
				j.Over = time.Time{}
			} else if j.Over.IsZero() {
				j.Over = now
			}
		}
		listed += len(n.Jobs)
	}
	r.Notices = slices.DeleteFunc(r.Notices, func(n events.Notice) bool {
		unsendable := !n.Done && (n.From != from || addresses[n.Via] == "")
		crowded := listed > maxListed/2 && n.Done && n.Message == ""
		drop := unsendable || overSince(n, now.Add(-keepOver)) || crowded && overSince(n, now.Add(-burstWindow))
		if drop {
			listed -= len(n.Jobs)
		}
		return drop
	})
	for _, via := range []string{company.ViaSlack, company.ViaEmail} {
		if addresses[via] == "" {
			continue
		}
		jobs := untold(r, via, waits, listed < maxListed/2, now)
		jobs = jobs[:max(0, min(len(jobs), digestSize[via], maxListed-listed))]
		if len(jobs) > 0 && !inBurst(r, via, now) {
			id := events.DigestAll(r.Handle, via, fmt.Sprint(jobs[0].Job, jobs[0].Launch, now.UnixNano()))[:24]
			r.Notices, listed = append(r.Notices, events.Notice{ID: id, From: from, Via: via, At: now, Jobs: jobs}), listed+len(jobs)
		}
	}
	if len(r.Notices) == 0 {
		r.Notices = nil // as it is read back
	}
	r.Addresses = addressesInUse(r, addresses)
	return r
}

// addressesInUse returns the address of each channel that has messages in r, or nil. A channel that was turned off keeps its last.
func addressesInUse(r Record, present map[string]string) map[string]string {
	used := map[string]string{}
	for _, n := range r.Notices {
		if address := cmp.Or(present[n.Via], r.Addresses[n.Via]); address != "" {
			used[n.Via] = address
		}
	}
	if len(used) == 0 {
		return nil
	}
	return used
}

// overSince reports whether all waits of n were over by then.
func overSince(n events.Notice, then time.Time) bool {
	return !slices.ContainsFunc(n.Jobs, func(j events.NoticeJob) bool { return j.Over.IsZero() || j.Over.After(then) })
}

// told is what one channel has said of a wait.
type told struct {
	times    int
	last     time.Time
	launch   int // the highest
	reminded bool
}

// mayRepeat reports whether it is time to tell of more mail. A stranger decides how much of that there is.
func (t told) mayRepeat(now time.Time) bool {
	return t.times < burstSize || now.Sub(t.last)>>(t.times-burstSize) >= firstPause
}

// untold returns the waits that are due on a channel. Without spare room in the record, more mail is no reason: that
// room is for the jobs of which the person knows nothing yet. Over must be up to date in r.
func untold(r Record, via string, waits []Wait, spare bool, now time.Time) (jobs []events.NoticeJob) {
	said := map[string]told{}
	for _, n := range r.Notices {
		for _, j := range n.Jobs {
			if t := said[j.Job]; n.Via == via && j.Over.IsZero() {
				said[j.Job] = told{t.times + 1, n.At, max(t.launch, j.Launch), t.reminded || j.Reminder}
			}
		}
	}
	for _, w := range waits {
		if t := said[w.Job]; t.times == 0 || w.Reminder && !t.reminded || w.Launch > t.launch && spare && t.mayRepeat(now) {
			jobs = append(jobs, events.NoticeJob{Seat: w.Seat, Job: w.Job, Launch: w.Launch, Reminder: w.Reminder})
		}
	}
	return jobs
}

// inBurst reports whether the next message must wait for more jobs. While jobs keep coming, a digest follows a digest.
func inBurst(r Record, via string, now time.Time) bool {
	var sent []events.Notice
	for _, n := range r.Notices {
		if n.Via == via && !n.Again {
			sent = append(sent, n)
		}
	}
	if len(sent) == 0 {
		return false
	}
	last, recent := sent[len(sent)-1], 0
	for _, n := range sent {
		if last.At.Sub(n.At) < burstWindow {
			recent += min(len(n.Jobs), burstSize)
		}
	}
	return now.Sub(last.At) < burstWindow && recent >= burstSize
}

// again adds a message about some jobs of n, without the waits that are over or have had too many.
func again(r Record, n events.Notice, jobs []events.NoticeJob, now time.Time) Record {
	had, listed := map[waitKey]int{}, 0
	for _, other := range r.Notices {
		listed += len(other.Jobs)
		for _, j := range other.Jobs {
			if other.Again && other.Via == n.Via {
				had[keyOf(j)]++
			}
		}
	}
	next := events.Notice{ID: events.DigestAll(n.ID, now.String())[:24], From: n.From, Via: n.Via, At: now, Again: true}
	for _, j := range jobs {
		if j.Links = nil; j.Over.IsZero() && had[keyOf(j)] < maxAgain {
			next.Jobs = append(next.Jobs, j)
		}
	}
	if len(next.Jobs) > 0 && listed < maxListed && indexOf(r, next.ID) < 0 {
		r.Notices = append(r.Notices, next)
	}
	return r
}

func indexOf(r Record, id string) int {
	return slices.IndexFunc(r.Notices, func(n events.Notice) bool { return n.ID == id })
}

// Revoke ends the links with those names, and plans messages with new links in their place.
func Revoke(r Record, names map[string]bool, now time.Time) Record {
	r = clone(r)
	for _, n := range r.Notices {
		var lost []events.NoticeJob
		for _, j := range n.Jobs {
			found := false
			for i, l := range j.Links {
				if names[l.Name] && !l.Revoked {
					j.Links[i].Revoked, found = true, true
				}
			}
			if found {
				lost = append(lost, j)
			}
		}
		if lost != nil {
			r = again(r, n, lost, now)
		}
	}
	return r
}
