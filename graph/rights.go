package graph

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph/model"
)

// A reach says whose data a field shows or changes, and so what a narrow caller must have to use it.
type reach int

const (
	ofCompany reach = iota // closed to narrow callers, as is every field without a rule
	ofNobody               // open to every caller
	ofSeat                 // its argument handle, or filter.handle, must name one of the caller's seats
	filtered               // its resolver leaves out, or has intake refuse, what the caller may not see
)

// A rule says which narrow callers may use some fields. Queries need the role read, and mutations the one in needs.
type rule struct {
	reach  reach
	also   TokenRole // may use them too
	fields string
}

// rootRules has a rule for each field of the root types.
var rootRules = map[string][]rule{
	"Query": {
		{ofNobody, 0, "asOf caller __schema __type"},
		{ofNobody, 0, "features"}, // its resolver looks only at the seats that the caller may read
		{filtered, RoleSend, "completion lastCompletion mailWait"},
		{filtered, RoleDecide, "jobs jobsBetween jobsForPeople job jobLog findConversations editablePrompts alarms"},
		{ofSeat, RoleDecide, "rehearsalPlan"}, // its resolver refuses her unless she may edit the seat's prompt
		{ofSeat, RoleDecide, "conversation"},  // its resolver shows her only those that are with her
		{filtered, 0, "seats usage jobSteps flaggedConversations conversationsWithFailedCalls"},
		{ofSeat, 0, `seat holderAt tenures events turns attempts turnRecord mailbox sagas waitingMail parkedMail parkedContent
			pausedTurn memory memoryRow recall conversations recurringWork usageByDay calls
			holding turnsBetween attemptsBetween callsBetween failedCalls`},
		{ofCompany, 0, `fleet node nextSchedules schedules mailboxes company integrations duties logServers damagedLogServers companyRevisions
			explainPlacement explainTurn topUsage memoryOverview sharedSkills task tasks page file paths search estate retention erasure erasures
			checkCall senderBlock senderBlocks week`},
		{ofCompany, 0, "journalCase"}, // like an export, it has the models' reasoning
	},
	"Subscription": {
		{filtered, RoleSend, "previews"},
		{ofSeat, 0, "events completions"},
	},
	"Mutation": {
		{filtered, RoleSend, "sendMessage"},
		{filtered, RoleDecide, "answerJob approveJob approveChangedJob denyJob markAlarmSeen"},
		{ofSeat, RoleDecide, "replyToConversation"},                      // the holder refuses those that are not with her
		{ofSeat, RoleDecide, "applyPrompt rehearseTurn rehearseMessage"}, // as for rehearsalPlan
		{ofSeat, 0, "rehearseUserMessage"},                               // it reads what the seat remembers of the user
		{filtered, 0, "cancelJob retryJob"},
		{ofSeat, 0, `runSchedule moveSeat releaseSeat fenceSeat pauseSeat resumeSeat stopConversation cancelWork replayParked dropParked
			dropWaiting forgetMemory pinSkill teachSkill restoreSkill takeConversation returnConversation flagReply unflagReply`},
		{ofCompany, 0, `drainNode cordonNode uncordonNode evictNode readmitNode removeLogServer resizeLog leadLogServer upgradeFleet reanchor applyCompany
			runIntegration retireMailbox draftSkill addTask updateTask claimTask writePage syncPage deleteSyncedPage
			deleteRecord removeNode erase blockSender unblockSender`},
	},
}

// A fieldName is a field of a type of the schema.
type fieldName struct{ object, field string }

// rules has all rules by field.
var rules = indexRules()

func indexRules() map[fieldName]rule {
	all := map[fieldName]rule{}
	add := func(object string, r rule) {
		for field := range strings.FieldsSeq(r.fields) {
			all[fieldName{object, field}] = r
		}
	}
	for object, list := range rootRules {
		for _, r := range list {
			add(object, r)
		}
	}
	for object, fields := range openFields {
		add(object, rule{reach: ofNobody, fields: fields})
	}
	for object, fields := range closedFields {
		add(object, rule{reach: ofCompany, fields: fields})
	}
	return all
}

// withinRights resolves a field unless the caller is narrow, and no rule allows it. It sees each field that runs with its
// final arguments, whichever transport, alias, fragment or variable brought them.
func (r *resolver) withinRights(ctx context.Context, next graphql.Resolver) (any, error) {
	if who := callerOf(ctx); who.narrow() {
		if err := r.checkField(ctx, who, graphql.GetFieldContext(ctx)); err != nil {
			return nil, err
		}
	}
	return next(ctx)
}

func (r *resolver) checkField(ctx context.Context, who caller, f *graphql.FieldContext) error {
	name := f.Field.Name
	rule := rules[fieldName{f.Object, name}]
	switch {
	case rule.reach == ofNobody, strings.HasPrefix(f.Object, "__"):
		return nil
	case rule.reach == ofCompany, who.role < RoleRead && who.role != rule.also:
		return who.tooNarrow(name)
	}
	handle, named := seatArgument(f.Args)
	switch {
	case named && !who.seats.Has(handle), !named && rule.reach == ofSeat:
		return who.otherSeat(name)
	case rule.reach == ofSeat: // else a seat that the company lacks could be refused with the names of others
		return r.addressed(ctx, handle)
	}
	return nil
}

// seatArgument returns the seat that a field's arguments name.
func seatArgument(args map[string]any) (handle string, named bool) {
	arg := args["handle"]
	if filter, ok := args["filter"].(*model.EventFilter); ok && filter != nil {
		arg = filter.Handle
	}
	if optional, ok := arg.(*string); ok && optional != nil {
		arg = *optional
	}
	handle, named = arg.(string)
	return handle, named
}

// otherSeat refuses an action that names none of the caller's seats. It does not tell whether the named seat exists.
func (c caller) otherSeat(action string) *model.Error {
	return &model.Error{
		Code:    model.Forbidden,
		Message: fmt.Sprintf("%s is limited to the seats %s; name one of them for %s", c.name, strings.Join(c.seats.List(), ", "), action),
		More:    map[string]any{"role": c.role.String(), "seats": c.seats.List()},
	}
}

// visible removes the elements of a list whose seats the caller lacks.
func visible[T any](ctx context.Context, list []T, seat func(T) string) []T {
	seats := callerOf(ctx).seats
	return slices.DeleteFunc(list, func(e T) bool { return !seats.Has(seat(e)) })
}

// maySend refuses a caller who may send no mail.
func (c caller) maySend() *model.Error {
	if c.principal().Has(identity.Send) {
		return nil
	}
	return c.lacks("sending mail", RoleOperate)
}
