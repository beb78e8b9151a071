package records

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// WakeUp is mail whose id DueMail made.
type WakeUp struct {
	Task    string
	mail    events.Mail
	fields  map[string]any // of its data
	version int            // of the task, which the mail is about
}

// WakeUpOf reports whether the mail is a task's wake-up or reminder.
func WakeUpOf(mail events.Mail) (w WakeUp, ok bool) {
	task, rest, _ := strings.Cut(mail.ID, ".")
	if mail.Type != events.TaskAssigned || !taskID.MatchString(task) {
		return w, false
	}
	kind, number, _ := strings.Cut(rest, ".")
	version, err := strconv.Atoi(number)
	var fields map[string]any
	if err != nil || kind != "assigned" && kind != "reminder" || json.Unmarshal(mail.Data, &fields) != nil || fields["task"] != task {
		return w, false
	}
	return WakeUp{task, mail, fields, version}, true
}

// Refresh returns the mail's data as of a read of its task, and why the mail is outdated, or "". The data of outdated
// mail says how the task stands. A copy that has not reached the mail's version proves nothing.
func (w WakeUp) Refresh(read Result) (_ json.RawMessage, outdated string) {
	t := read.Task
	if t == nil && valueOr(read.Lag, 1) > 0 || t != nil && t.Version < w.version {
		return w.mail.Data, ""
	}
	fields := maps.Clone(w.fields)
	if t == nil {
		fields["state"], outdated = "deleted", "the task is deleted"
	} else if fields["title"], outdated = t.Title, w.outdated(t, read.Assigned); outdated != "" {
		fields["state"], fields["owner"] = t.State, t.Owner
	}
	data, _ := json.Marshal(fields) // only what was decoded, and strings
	return data, outdated
}

func (w WakeUp) outdated(t *Task, assigned int) string {
	switch owner := valueOr(t.Owner, ""); {
	case t.State == Done || t.State == Dropped:
		return "the task is " + t.State
	case owner != w.mail.Handle:
		return "the task now belongs to " + cmp.Or(owner, "nobody")
	case assigned > w.version:
		return fmt.Sprint("the task was assigned again at version ", assigned, ", which has its own mail")
	}
	return ""
}

// LastMailSent reports whether the owner of an unclosed task gets no more mail about it unless it changes.
func LastMailSent(r Record) bool {
	if r.Task.State == Doing {
		return r.Task.Reminded == r.Version
	}
	return r.Task.Told == r.Task.Assigned
}
