package graph

import (
	"fmt"
	"strings"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/graph/model"
)

// TokenRole is what a token allows. From RoleRead on, each role allows what the roles before it do.
type TokenRole int

const (
	// RoleRead sees all that can be asked, what mail says included, and changes nothing.
	RoleRead TokenRole = iota + 1
	// RoleOperate sends mail, and acts on nodes, seats and waiting mail.
	RoleOperate
	// RoleAdmin decides which programs run as the nodes' users, and deletes mailboxes.
	RoleAdmin
)

// Roles that allow one thing each. They are below zero, so that no comparison takes them for one of the others.
const (
	// RoleSend sends mail, and reads the results of its own mail.
	RoleSend TokenRole = -1
	// RoleDecide sees and decides the jobs that are for the human role of its name.
	RoleDecide TokenRole = -2
)

var roleNames = map[string]TokenRole{"send": RoleSend, "decide": RoleDecide, "read": RoleRead, "operate": RoleOperate, "admin": RoleAdmin}

func (r TokenRole) String() string {
	for name, role := range roleNames {
		if role == r {
			return name
		}
	}
	return "none"
}

// needs is the role that each mutation asks for.
var needs = map[string]TokenRole{
	"sendMessage":      RoleOperate,
	"runSchedule":      RoleOperate,
	"drainNode":        RoleOperate,
	"cordonNode":       RoleOperate,
	"uncordonNode":     RoleOperate,
	"moveSeat":         RoleOperate,
	"releaseSeat":      RoleOperate,
	"fenceSeat":        RoleOperate,
	"pauseSeat":        RoleOperate,
	"resumeSeat":       RoleOperate,
	"replayParked":     RoleOperate,
	"dropParked":       RoleOperate,
	"dropWaiting":      RoleOperate,
	"forgetMemory":     RoleOperate,
	"answerJob":        RoleOperate,
	"approveJob":       RoleOperate,
	"denyJob":          RoleOperate,
	"cancelJob":        RoleOperate,
	"retryJob":         RoleOperate,
	"pinSkill":         RoleOperate,
	"restoreSkill":     RoleOperate,
	"teachSkill":       RoleOperate,
	"draftSkill":       RoleOperate,
	"addTask":          RoleOperate,
	"updateTask":       RoleOperate,
	"claimTask":        RoleOperate,
	"writePage":        RoleOperate,
	"syncPage":         RoleOperate,
	"deleteSyncedPage": RoleOperate,
	"deleteRecord":     RoleAdmin,
	"evictNode":        RoleAdmin,
	"readmitNode":      RoleAdmin,
	"reanchor":         RoleAdmin,
	"upgradeFleet":     RoleAdmin,
	"runIntegration":   RoleAdmin,
	"applyCompany":     RoleAdmin,
	"retireMailbox":    RoleAdmin,
	"erase":            RoleAdmin,

	"approveChangedJob": RoleOperate,
	"removeLogServer":   RoleAdmin,
	"removeNode":        RoleAdmin,
	"resizeLog":         RoleAdmin,
	"leadLogServer":     RoleOperate,
	"stopConversation":  RoleOperate,
	"cancelWork":        RoleOperate,

	"takeConversation":    RoleOperate,
	"returnConversation":  RoleOperate,
	"replyToConversation": RoleOperate,

	"blockSender":   RoleOperate,
	"unblockSender": RoleOperate,

	"flagReply":   RoleOperate,
	"unflagReply": RoleOperate,

	"markAlarmSeen": RoleOperate,

	// Their resolvers ask for more: a prompt is for admins and its editors, and a whole draft for admins.
	"applyPrompt":     RoleOperate,
	"rehearseTurn":    RoleOperate,
	"rehearseMessage": RoleOperate,

	"rehearseUserMessage": RoleOperate, // and admin for live reads
}

// Needs returns the role that a mutation asks for. decided is false for a mutation that
// is missing in the table, which asks for the highest.
func Needs(mutation string) (role TokenRole, decided bool) {
	if role, decided = needs[mutation]; !decided {
		return RoleAdmin, false
	}
	return role, true
}

// beyond refuses an operation when the caller's role does not allow all its mutations;
// nil means that it may run.
func (c caller) beyond(op *graphql.OperationContext) *model.Error {
	var most string // the mutation that asks for most
	var need TokenRole
	for _, field := range graphql.CollectFields(op, op.Operation.SelectionSet, []string{"Mutation"}) {
		if rules[fieldName{"Mutation", field.Name}].also == c.role && c.role != 0 {
			continue
		}
		if role, _ := Needs(field.Name); field.Name != "__typename" && role > need {
			most, need = field.Name, role
		}
	}
	if most == "" {
		return nil
	}
	return c.lacks(most, need)
}

// lacks refuses an action unless the caller has the role that it needs.
func (c caller) lacks(action string, need TokenRole) *model.Error {
	if c.role >= need {
		return nil
	}
	enough := need.String()
	for root := range rootRules { // so that nobody widens a narrow token more than it takes
		if also := rules[fieldName{root, action}].also; also != 0 && c.role < 0 {
			enough = also.String() + " or " + enough
		}
	}
	return &model.Error{
		Code:    model.Forbidden,
		Message: fmt.Sprintf("%s needs a token with the role %s; the role of %s is %s", action, enough, c.name, c.role),
		More:    map[string]any{"needed": need.String(), "role": c.role.String()},
	}
}

// tooNarrow refuses a narrow caller what is only for those who may see everything.
func (c caller) tooNarrow(action string) *model.Error {
	if refusal := c.lacks(action, RoleRead); refusal != nil {
		return refusal
	}
	return &model.Error{
		Code:    model.Forbidden,
		Message: fmt.Sprintf("%s concerns the whole company, and %s is limited to the seats %s", action, c.name, strings.Join(c.seats.List(), ", ")),
		More:    map[string]any{"role": c.role.String(), "seats": c.seats.List()},
	}
}
