// Package repository connects seats to the issues of a repository: labels, comments, reviews and failed checks become mail,
// and replies become comments.
//
// Only people who may write to the repository are heard. Nothing is stored but mail and posts: a mail's id comes from its
// event, and each of the bot's comments ends with a hidden marker. thread.go and text.go decide; the other files do the I/O.
package repository

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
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

var addressPattern = regexp.MustCompile(`^repository:([\w.-]+/[\w.-]+)#([1-9]\d{0,8})(?:/round/([1-9]\d{0,8}))?$`)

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

func (a address) isIn(repo events.RepositorySpec) bool {
	return strings.EqualFold(a.repository, forge.Name(repo))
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

// repositoryOf returns nil for a role without one.
func repositoryOf(role company.Role) *events.RepositorySpec {
	if role.Sandbox == nil {
		return nil
	}
	return role.Sandbox.Repository
}

// A marker is the last line of each comment that a seat writes.
type marker struct {
	seat  string
	post  string // its Key
	round int    // not 0 if the comment ends a round of failed checks
}

const markerStart = "<!-- tenure:"

var markerPattern = regexp.MustCompile(`^<!-- tenure:([^\s:]+):([0-9a-f]+):(\d{1,9}) -->$`)

func (m marker) String() string {
	return fmt.Sprintf("%s%s:%s:%d -->", markerStart, m.seat, m.post, m.round)
}

// cutMarker returns a comment without its marker, which is zero if there is none.
func cutMarker(body string) (string, marker) {
	body = strings.TrimSpace(body)
	lastLine := strings.LastIndexByte(body, '\n') + 1
	m := markerPattern.FindStringSubmatch(body[lastLine:])
	if m == nil {
		return body, marker{}
	}
	round, _ := strconv.Atoi(m[3])

	return strings.TrimSpace(body[:lastLine]), marker{seat: m[1], post: m[2], round: round}
}
