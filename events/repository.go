package events

import (
	"slices"
	"strings"
	"time"
)

// RepositorySpec is the repository on whose issues a role works, from feature level 5. It names secrets as the nodes do,
// and never holds their values.
type RepositorySpec struct {
	URL string `json:"url"` // the web address, which ends with /OWNER/NAME
	API string `json:"api"` // "github" or "gitea"

	// Either Token is set, or AppID and AppKey.
	Token  string `json:"token,omitempty"`
	AppID  string `json:"app_id,omitempty"`
	AppKey string `json:"app_key,omitempty"`

	Label       string   `json:"label"`
	Poll        Millis   `json:"poll_ms"`
	CheckRounds int      `json:"check_rounds"`
	Protect     []string `json:"protect,omitempty"` // clean paths of files or folders, from the repository's root

	// From feature level 6.
	Base    string `json:"base,omitempty"`    // the branch that replaces the default branch
	Mention bool   `json:"mention,omitempty"` // a comment starts a launch only if it mentions the bot
	Status  bool   `json:"status,omitempty"`  // each issue gets one comment that shows the state of its work
	Propose bool   `json:"propose,omitempty"` // changes for mail that is not an issue's get a pull request too
}

// ProtectsWorkflows reports whether Protect covers the workflows in a forge's folder, such as .github.
func (r RepositorySpec) ProtectsWorkflows(folder string) bool {
	return slices.ContainsFunc(r.Protect, func(p string) bool { return strings.TrimSuffix(strings.ToLower(p), "/workflows") == folder })
}

// JobPush is what one launch does to the branch of its issue or job. Ref, Old and Start are stored before the launch starts, and
// New before it is pushed. Only another launch changes them.
type JobPush struct {
	Ref   string `json:"ref,omitempty"` // such as refs/heads/tenure/dev/12; "" if nothing is to be pushed
	Old   string `json:"old,omitempty"` // the branch's head; "" if there was no branch
	Start string `json:"start"`         // the commit that is checked out: Old, or else the head of the base branch
	New   string `json:"new,omitempty"`

	// From feature level 6, and stored with Ref.
	Base        string `json:"base,omitempty"`        // the base branch of the pull request, if there is one; otherwise the role's counts
	Attachments bool   `json:"attachments,omitempty"` // the task has attachments on the forge, which the command does not get

	Due         bool   `json:"due,omitempty"`          // the command has succeeded, and the running job publishes its work
	Pushed      bool   `json:"pushed,omitempty"`       // the branch has had New
	PullRequest string `json:"pull_request,omitempty"` // its web address
}

// JobCheckpoint says what is saved of a job's work. The checkpoint itself is a blob.
type JobCheckpoint struct {
	Saved     time.Time `json:"saved,omitzero"`      // when the stored one was made
	Skipped   string    `json:"skipped,omitempty"`   // why newer work is not saved
	Afresh    string    `json:"afresh,omitempty"`    // why the newest launch, a retry, did not go on from one
	Continued time.Time `json:"continued,omitzero"`  // when the one was made from which the newest launch went on
	Inherited bool      `json:"inherited,omitempty"` // a launch has got the work of an earlier job, which may be another person's
	From      string    `json:"from,omitempty"`      // the conversation of that job, if it was another; only a schedule's runs have one
}
