package companyschema

import "github.com/seat-tenure/tenure/internal/config/company"

func ruleKeys() keys {
	limit := typed("number", "string").matching(`\d`, "Write a number, such as 300 or 99.50.").with("minimum", 0).with("maximum", company.MaxTotal)
	total := object(keys{
		{"of", scalar.like("args.amount").unset("`1`").
			doc("a CEL expression for the amount that a call adds, such as `args.amount`. Amounts are counted to six decimal places")},
		{"per", enum("seat", "user").byDefault("seat").
			doc("`seat` for one sum, or `user` for a sum for each verified user. All who are not verified count as one user")},
		{"day", limit.doc("the highest sum of a day, from 0 to 10¹²")},
		{"week", limit.doc("the highest sum of a week, from Monday")},
		{"month", limit.doc("the highest sum of a month")},
	})
	rule := object(keys{
		{"tool", text.doc("`send`, `SERVER__TOOL` or `SERVER__*`")},
		{"when", scalar.like("args.amount > 50").unset("always").
			doc("a CEL condition on `args` and `requester`, of at most 2,000 bytes. One that cannot be evaluated matches")},
		{"total", total.doc("limits [a sum over calls](rules.md#totals). It needs at least one of `day`, `week` and `month`")},
		{"then", enum(string(company.Deny), string(company.RequireApproval)).doc("what becomes of a call that matches: `deny` or `require_approval`. `deny` wins")},
		{"reason", text.unset("the rule itself").doc("what the agent is told, in at most 500 bytes")},
	}, "tool", "then")
	field := text.matching(`^\s*requester\.(user|issuer|sender|channel)\s*$`, "Write a field of the requester, such as requester.user.")
	return keys{
		{"rules", list(rule).unset("`[]`").doc("up to 100 [rules](rules.md) that deny calls or make them wait for a person")},
		{"bind", mapOf(mapOf(field)).unset("`{}`").
			doc("maps `SERVER__TOOL` or `SERVER__*` to its [bound arguments](rules.md#bindings): a map from an argument's name to `requester.user`, `requester.issuer`, `requester.sender` or `requester.channel`")},
		{"issuers", oneOrMore(text.matching(`^(web|token):.`, "Write web:SEAT or token:NAME.")).unset("`[]`").
			doc("the issuers whose users `bind` accepts besides the seat's own web chat, each as `web:SEAT` or `token:NAME`")},
	}
}
