package graph

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/promptpatch"
)

const maxPromptTries = 4 // of applyPrompt, while other revisions come in between

func promptCosts(c *generated.ComplexityRoot) {
	c.Query.EditablePrompts = func(child int) int { return child + costMail }
	c.EditablePrompt.Prompt = func(int) int { return costDocument } // all of them together are at most a document
	c.Mutation.ApplyPrompt = func(child int, _, _ string, _ *string, _ *bool, _ string) int { return child + costDocument }
}

// edits reports whether the caller may change the prompt of a role. A name counts as it does for approvals: with the
// role decide or operate, and not with read or send.
func (c caller) edits(role company.Role) bool {
	who := c.principal()
	named := who.Has(identity.Decide) && slices.Contains(role.PromptEditors, who.ID)
	return who.Seats.Has(role.Handle) && (who.Has(identity.Admin) || named)
}

// notAnEditor says the same for every seat, so that it tells nothing of the company.
func (c caller) notAnEditor(action string) *model.Error {
	return &model.Error{
		Code: model.Forbidden,
		Message: fmt.Sprintf("%s needs the role admin, or a name in the seat's prompt_editors together with the role decide or operate; the caller is %s, with the role %s",
			action, c.name, c.role),
		More: map[string]any{"needed": RoleAdmin.String(), "role": c.role.String()},
	}
}

// mayEditPrompt refuses an action unless the caller is an admin, or an editor of that seat's prompt. It checks
// this node's copy of the company, which may be older than the newest revision.
func (r *resolver) mayEditPrompt(ctx context.Context, action, handle string) error {
	c, _ := r.deps.Company.Company()
	return callerOf(ctx).checkEditor(action, c, handle)
}

func (c caller) checkEditor(action string, of company.Company, handle string) error {
	role, _ := of.Role(handle)
	role.Handle = handle // an admin passes for a seat that does not exist, and is told so later
	if !c.edits(role) {
		return c.notAnEditor(action)
	}
	return nil
}

// EditablePrompts lists the prompts that the caller may change, from this node's copy of the company.
func (q queryResolver) EditablePrompts(ctx context.Context) ([]*model.EditablePrompt, error) {
	c, _ := q.deps.Company.Company()
	who, prompts := callerOf(ctx), []*model.EditablePrompt{}
	for _, role := range c.Roles {
		if len(role.Runner.Models()) > 0 && who.edits(role) {
			prompts = append(prompts, &model.EditablePrompt{Handle: role.Handle, Title: text(role.Title), Prompt: role.Runner.Model.Prompt})
		}
	}
	return prompts, nil
}

// A promptEdit is what applyPrompt is asked to do.
type promptEdit struct {
	handle, prompt string
	expected       *string // nil: whatever prompt is in force
	dryRun         bool
	reason         string
}

// ApplyPrompt makes a revision that differs from the newest in one prompt.
func (m mutationResolver) ApplyPrompt(ctx context.Context, handle, prompt string, expected *string, dryRun *bool, reason string) (*model.ApplyResult, error) {
	// Others are refused here already, so that they cannot make the node parse documents.
	if err := m.mayEditPrompt(ctx, "applyPrompt", handle); err != nil {
		return nil, err
	}
	if err := line("reason", reason, maxReason); err != nil {
		return nil, err
	}
	if err := m.addressed(ctx, handle); err != nil {
		return nil, err
	}
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	leave := m.costly.enter(ctx)
	if leave == nil {
		return nil, errRunning
	}
	defer leave()
	for range maxPromptTries {
		out, err := m.editNewest(ctx, promptEdit{handle, prompt, expected, is(dryRun), reason})
		if !errors.As(err, new(*aggregates.StaleRevisionError)) {
			return out, err
		}
	}
	return nil, model.Unavailablef("the company kept changing, so the prompt was not applied; try again")
}

// editNewest patches the newest revision, and applies the result over that revision only. So the revision that names
// the caller as an editor is the one that is replaced.
func (m mutationResolver) editNewest(ctx context.Context, edit promptEdit) (*model.ApplyResult, error) {
	revision, document, err := m.newestCompany(ctx)
	if err != nil {
		return nil, err
	}
	c, err := company.ParseApplied("", document)
	if err != nil { // its problems would quote the document
		return nil, model.Unavailablef("this node cannot read revision %d of the company; ask another node", revision)
	}
	who := callerOf(ctx)
	if err := who.checkEditor("applyPrompt", c, edit.handle); err != nil {
		return nil, err
	}
	role, _ := c.Role(edit.handle)
	// A repeat of an edit that was applied is not stale: it changes nothing.
	if now := role.Runner.Model.Prompt; edit.expected != nil && now != *edit.expected && now != edit.prompt {
		return nil, &model.Error{
			Code: model.Refused, Message: "the prompt of " + edit.handle + " has changed since you read it; read it again, and repeat your edit",
			More: map[string]any{"refusal": refusedStale, "revision": revision},
		}
	}
	patched, err := promptpatch.Patch(document, edit.handle, edit.prompt)
	if problems, refused := errors.AsType[company.Problems](err); refused {
		return applyResult(Applied{Problems: problems}), nil
	}
	if err != nil {
		return nil, err
	}
	done, err := m.deps.Operator.Apply(ctx, operation.Act{Actor: who.name, Reason: edit.reason}, string(patched), &revision, edit.dryRun)
	if err != nil {
		return nil, applyError(ctx, err)
	}
	return promptResult(ctx, done, patched), nil
}

// promptResult shows only admins what is wrong with the rest of the document. Patch has checked the prompt itself.
func promptResult(ctx context.Context, done Applied, document []byte) *model.ApplyResult {
	admin := callerOf(ctx).role == RoleAdmin
	if !admin && len(done.Problems) > 0 {
		done.Problems = company.Problems{{Message: "the company file cannot be applied with this prompt", Fix: "ask an admin to apply it, who is told why"}}
	}
	out := applyResult(done)
	if admin && slices.Contains(graphql.CollectAllFields(ctx), "warnings") {
		out.Warnings = shownProblems(company.Warnings("", document))
	}
	return out
}

// newestCompany reads the event log, since this node's view may lack an edit that another node has just applied.
func (r *resolver) newestCompany(ctx context.Context) (revision uint64, document []byte, _ error) {
	if r.deps.NewestCompany == nil {
		return 0, nil, model.Unavailablef("no node runs here, so the company cannot be changed")
	}
	record, found, err := r.deps.NewestCompany(ctx)
	if err != nil {
		return 0, nil, err
	}
	newest, applied := record.Event.(events.CompanyApplied)
	if !found || !applied {
		return 0, nil, model.Unavailablef("there is no company yet; apply one first")
	}
	document, err = company.Unpack(newest.Document)
	return newest.Revision, document, err
}
