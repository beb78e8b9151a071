// Package repository connects seats to the issues of a repository: labels, comments, reviews and failed checks become mail,
// and replies become comments.
//
// Only people who may write to the repository are heard. Nothing is stored but mail and posts: a mail's id comes from its
// event, and each of the bot's comments ends with a hidden marker, which names the events that it answers. thread.go, answers.go,
// seating.go and text.go decide; the other files do the I/O.
package repository

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	scheme = "repository"
	prefix = scheme + ":"
)

// An address is that of a reply, such as repository:team/shop#12 or repository:team/shop#12/round/2.
type address struct {
	repository string
	issue      int
	round      int // of failed checks; 0 if a person asked
}

var addressPattern = lazy.Regexp(`^repository:([\w.-]+/[\w.-]+)#([1-9]\d{0,8})(?:/round/([1-9]\d{0,8}))?$`)

func parseAddress(to string) (a address, ok bool) {
	m := addressPattern.FindStringSubmatch(to)
	if m == nil {
		return a, false
	}
	a.repository = m[1]
	a.issue, _ = strconv.Atoi(m[2])
	a.round, _ = strconv.Atoi(m[3])

	return a, true
}

func (a address) String() string {
	if a.round > 0 {
		return fmt.Sprintf("%s%s/round/%d", prefix, a.conversation(), a.round)
	}
	return prefix + a.conversation()
}

func (a address) conversation() string { return fmt.Sprintf("%s#%d", a.repository, a.issue) }

func (a address) branch(seat string) string { return fmt.Sprintf("tenure/%s/%d", seat, a.issue) }

// seatOf is the inverse of branch. It returns "" for a branch that is not the issue's.
func (a address) seatOf(branch string) string {
	if seat := path.Base(path.Dir(branch)); a.branch(seat) == branch {
		return seat
	}
	return ""
}

func (a address) isIn(repo events.RepositorySpec) bool {
	return strings.EqualFold(a.repository, forge.Name(repo))
}

// A jobAddress is that of the pull request for a job without an issue, such as repository:team/shop/job-KEY. It takes no comment.
type jobAddress struct{ repository, job string }

var jobAddressPattern = lazy.Regexp(`^repository:([\w.-]+/[\w.-]+)/(job-\w+)$`)

func parseJobAddress(to string) (a jobAddress, ok bool) {
	m := jobAddressPattern.FindStringSubmatch(to)
	if m == nil {
		return a, false
	}

	return jobAddress{repository: m[1], job: m[2]}, true
}

func (a jobAddress) String() string { return prefix + a.repository + "/" + a.job }

func (a jobAddress) branch(seat string) string { return job.ProposalBranch(seat, a.job) }

// id is like that of an address.
func (a jobAddress) id(kind string, event any) string {
	return fmt.Sprintf("%s/%s/%v", strings.ToLower(a.String()), kind, event)
}

// placeOf returns an address in the repository that either kind of address names. It is zero for any other text.
func placeOf(to string) address {
	if at, ok := parseJobAddress(to); ok {
		return address{repository: at.repository}
	}
	at, _ := parseAddress(to)

	return at
}

// Kinds of event, as the ids of mail and posts name them.
const (
	ofLabel     = "label"
	ofBareLabel = "bare-label" // its mail lacks the issue's text
	ofComment   = "comment"
	ofReview    = "review"
	ofLine      = "line"
	ofChecks    = "checks"
	ofPull      = "pull"
)

// id returns that of the mail or the post for an event of the issue.
func (a address) id(kind string, event any) string {
	return fmt.Sprintf("%s%s/%s/%v", prefix, strings.ToLower(a.conversation()), kind, event)
}

// eventOf returns how a marker names the event of a mail, such as comment/34. It returns "" for other mail.
func (a address) eventOf(id string) string {
	event, ok := strings.CutPrefix(id, prefix+strings.ToLower(a.conversation())+"/")
	if !ok || !eventPattern.MatchString(event) {
		return ""
	}
	return strings.Replace(event, ofBareLabel+"/", ofLabel+"/", 1)
}

var eventPattern = lazy.Regexp(`^[a-z-]{1,10}/\w{1,64}$`)

// repositoryOf returns nil for a role without one.
func repositoryOf(role company.Role) *events.RepositorySpec {
	if role.Sandbox == nil {
		return nil
	}
	return role.Sandbox.Repository
}

// A marker is the last two lines of each comment that a seat writes. The comments of release 0.5.0 have only the last.
type marker struct {
	seat  string
	post  string // its Key
	round int    // not 0 if the comment ends a round of failed checks

	label   string   // the labelDigest of the seat's; "" if release 0.5.0 wrote it
	answers []string // see eventOf
}

// labelDigest stands for a label, which may have any characters.
func labelDigest(label string) string { return events.Digest(strings.ToLower(label))[:16] }

const markerStart = "<!-- tenure:"

var (
	markerPattern  = lazy.Regexp(`^<!-- tenure:([^\s:]+):([0-9a-f]+):(\d{1,9}) -->$`)
	answersPattern = lazy.Regexp(`^<!-- tenure:answers ([0-9a-f]{16}) ([\w/ -]*)-->$`)
)

func (m marker) String() string {
	answers := strings.Join(append([]string{m.label}, m.answers...), " ")
	return fmt.Sprintf("%sanswers %s -->\n%s%s:%s:%d -->", markerStart, answers, markerStart, m.seat, m.post, m.round)
}

// cutMarker returns a comment without its marker, which is zero if there is none.
func cutMarker(body string) (string, marker) {
	body, last := cutLastLine(strings.TrimSpace(body), markerPattern)
	if last == nil {
		return body, marker{}
	}
	m := marker{seat: last[1], post: last[2]}
	m.round, _ = strconv.Atoi(last[3])

	body, answers := cutLastLine(body, answersPattern)
	if answers != nil {
		m.label = answers[1]
		m.answers = strings.Fields(answers[2])
	}

	return body, m
}

// cutLastLine removes the last line of a text if it matches.
func cutLastLine(text string, pattern *lazy.Pattern) (rest string, match []string) {
	start := strings.LastIndexByte(text, '\n') + 1
	if match = pattern.FindStringSubmatch(text[start:]); match == nil {
		return text, nil
	}

	return strings.TrimSpace(text[:start]), match
}
