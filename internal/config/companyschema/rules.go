package companyschema

import "github.com/seat-tenure/tenure/internal/config/company"

func ruleKeys() keys {
	limit := typed("number", "string").matching(`\d`, "Write a number, such as 300 or 99.50.").with("minimum", 0).with("maximum", company.MaxTotal)
	total := object(keys{
		"of":    scalar.like("args.amount").doc("A CEL expression for what a call adds; by default 1."),
		"per":   enum("seat", "user").byDefault("seat").doc("Whose total it is. All who are not verified count as one user."),
		"day":   limit.doc("The highest sum of a day."),
		"week":  limit.doc("The highest sum of a week, from Monday."),
		"month": limit.doc("The highest sum of a month."),
	})
	rule := object(keys{
		"tool":   text.doc("send, SERVER__TOOL or SERVER__*."),
		"when":   scalar.like("args.amount > 50").doc("A CEL condition on args and requester. One that cannot be evaluated matches."),
		"total":  total.doc("The rule matches a call that would pass this total."),
		"then":   enum(string(company.Deny), string(company.RequireApproval)).doc("What becomes of a call that matches; deny wins."),
		"reason": text.doc("What the agent is told."),
	}, "tool", "then")
	field := text.matching(`^\s*requester\.(user|issuer|sender|channel)\s*$`, "Write a field of the requester, such as requester.user.")
	return keys{
		"rules":   list(rule).doc("Which calls are denied, and which wait for a person."),
		"bind":    mapOf(mapOf(field)).doc("By tool: the arguments that the node fills in, and that the agent does not see."),
		"issuers": oneOrMore(text.matching(`^(web|token):.`, "Write web:SEAT or token:NAME.")).doc("Whose users bind accepts, besides those of the seat's own web chat."),
	}
}
