package demo

import (
	"encoding/json"
	"strings"
)

// complaintLabel marks the tasks that checkComplaints adds.
const complaintLabel = "complaint"

// checkComplaints runs on a schedule. It finds a new complaint only when the last one is closed, so an unattended
// demo piles up neither tasks nor approvals.
func checkComplaints(a *agent) (string, error) {
	for _, state := range []string{"open", "doing"} {
		value, err := a.call("list_tasks", map[string]string{"label": complaintLabel, "state": state})
		if err != nil {
			return "", err
		}
		var list struct{ Tasks []json.RawMessage }
		if err := json.Unmarshal(value, &list); err != nil || len(list.Tasks) > 0 {
			return "no new complaints", err
		}
	}
	a.say("finds a complaint about a smudged poster")
	_, err := a.call("add_task", map[string]any{"title": "Reprint a smudged poster", "owner": "support", "labels": []string{complaintLabel}})
	return "one new complaint", err
}

// requestReprint claims a task and orders the reprint, which suspends the turn until the owner decides. The reply is
// the task's id, which the resumed turn gets back as its state.
func requestReprint(a *agent, task string) (string, error) {
	if _, err := a.call("claim_task", map[string]string{"id": task}); err != nil {
		return unlessTaskGone(err)
	}
	a.say("asks the owner to approve a reprint")
	order := map[string]string{"text": "SUMMER SALE", "reason": "Free reprint: the poster arrived smudged"}
	switch _, err := a.call("send", map[string]any{"to": "ops", "data": order}); {
	case err == nil: // the role was edited, and needs no approval
		return closeComplaint(a, task, "made")
	case !strings.Contains(err.Error(), "approval required"):
		return "", err
	}
	return task, nil
}

// closeComplaint records the outcome of the approval in the task.
func closeComplaint(a *agent, task, outcome string) (string, error) {
	state, note := "done", "the reprint is ordered"
	if outcome != "made" {
		state, note = "dropped", "reprint: "+outcome
	}
	if _, err := a.call("update_task", map[string]string{"id": task, "state": state, "note": note}); err != nil {
		return unlessTaskGone(err)
	}
	return note, nil
}

// unlessTaskGone fails the turn, unless a person has closed, reassigned or deleted its task: no retry changes that.
func unlessTaskGone(err error) (string, error) {
	if text := err.Error(); strings.HasPrefix(text, "TASK_") || strings.HasPrefix(text, "UNKNOWN_RECORD") {
		return text, nil
	}
	return "", err
}
