package companyschema

import (
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

func document() node {
	return object(keys{
		{"company", settings().doc("settings of the whole company")},
		{"estate", object(keys{
			{"max_size", size.byDefault("2GiB").doc("the most that the estate's history and files may take together; at least `1MiB`")},
		}).doc("switches on the [shared tasks, pages and files](estate.md); `{}` is enough")},
		{"retention", retention().doc("how long the fleet keeps old data")},
		{"archive", object(keys{
			{"keep", mapOf(oneOrMore(text)).
				doc("for each tool, named as in `approve`, up to 16 top-level arguments, as in `{shop__refund: [eur, order]}`. The archive keeps their values **for ever, despite erasures**. It leaves out lists, maps, and values over 256 bytes. A tool that needs approval and has no entry gets a warning; `[]` silences it")},
		}).doc("turns on the [archive](archive.md) of claims, calls and approvals; `{}` is enough")},
		{"providers", mapOf(provider()).unset("`anthropic` and `openai`").
			doc("[providers of language models](model-runner.md#providers) by name, 256 at most. A name is 1 to 63 letters, digits, `.`, `_` and `-`. If you declare `anthropic` or `openai`, the keys that you leave out keep their built-in values")},
		{"servers", named(server()).
			doc("[MCP servers](../howto/agent-tools.md) and [REST APIs](../howto/rest-api.md) by name. A name is 1 to 24 characters from a-z, 0-9, `_` and `-`, without two underscores in a row")},
		{"hooks", named(hook()).doc("[webhooks](webhooks.md) by name: 256 at most, named like handles")},
		{"callbacks", named(callback()).doc("[callbacks](mail.md#callbacks) by name: 256 at most, named like handles")},
		{"integrations", named(integration()).
			doc("up to 32 [integrations](schedules.md#integrations), named like handles. The built-in `slack` takes only `every`")},
		{"roles", list(role()).doc("the company's agents and people. It may be empty")},
	}, "company", "roles").
		with("$schema", "http://json-schema.org/draft-07/schema#").
		with("title", "Tenure company file").
		doc("which seats a company has, where each may run and what works on it. `tenure company validate` checks more than this schema can")
}

var (
	timezone = text.like("UTC", "Europe/Berlin", "America/New_York")
	words    = list(scalar).with("minItems", 1).with("maxItems", company.MaxArgs)
	program  = node{"anyOf": []node{words, text.matching(`^[^\s,]+$`, "Write a list: [program, argument].")}}.called("list")
	postTo   = text.doc("where the reply goes: `callback:NAME`, `mailto:HANDLE` of a human, or the id of a Slack channel. `mailto:` needs the role's `email_account`, and a channel needs its `slack`")
)

func settings() node {
	return object(keys{
		{"name", text.with("minLength", 1).with("maxLength", company.MaxName).doc("the company's name, on one line of 128 bytes at most. Agent ids are derived from it")},
		{"timezone", timezone.byDefault("UTC").doc("the IANA time zone of schedules and budgets, such as `Europe/Berlin`")},
		{"url", text.
			doc("the public address of the nodes, for links in [notices](notices.md): `https://…`, or `http://` on localhost")},
		{"notices_from", handle.doc("the seat whose Slack app and mailbox send [notices](notices.md) to people")},
		{"alerts", oneOrMore(handle).doc("up to 20 human roles who get [alerts](alarms.md#alerts-to-people). Needs `notices_from`")},
		{"budget", budget().doc("[caps](budgets.md) on all seats together")},
		{"loop_limit", amount.unset("`200`").
			doc("how many mails a [loop](budgets.md#loops) may have beyond its fourth hop; 0 for no limit")},
	}, "name")
}

func budget() node {
	windows := object(keys{
		{"day", amount.unset("unlimited").doc("the cap for a day, from midnight. 0 allows nothing")},
		{"week", amount.unset("unlimited").doc("the cap for a week, from Monday")},
		{"month", amount.unset("unlimited").doc("the cap for a calendar month")},
	})
	return object(keys{
		{"tokens", windows.doc("caps on input and output tokens together, such as `2M`")},
		{"usd", windows.doc("caps on the estimated cost in dollars, with the keys of `company.budget.tokens`")},
		{"turns", windows.doc("caps on the number of attempts and sandbox launches, with the keys of `company.budget.tokens`")},
	})
}

func provider() node {
	return object(keys{
		{"api", enum(company.APIChat, company.APIResponses, company.APIAnthropic).unset("required unless built in").doc("the protocol: `openai-chat`, `openai-responses` or `anthropic`")},
		{"url", text.unset("required unless built in").doc("the base address, as for the provider's own SDK, or the endpoint's full URL, without credentials")},
		{"key", text.doc("the name of the secret on the nodes that holds the API key")},
		{"headers", mapOf(scalar).doc("headers of each request. Values can have `${secret:NAME}`, with the secret's name on the nodes")},
		{"concurrency", integer(1, 100_000).unset("no limit").doc("requests that one node makes at once, 1 to 100,000")},
	})
}

func server() node {
	return object(keys{
		{"command", node{"anyOf": []node{words, text}}.called("list").
			doc("a program that speaks MCP, and its arguments: 256 at most, each of 32 KiB at most. `${seat:dir}` in them is the seat's own folder. A server has either this or `url`")},
		{"args", oneOrMore(scalar).unset("`[]`").doc("more arguments for `command`, which may then be a string")},
		{"type", anyCase([]string{"stdio", "http", "streamable-http"}, "(streamable)?[-_]*(stdio|http)").unset("inferred").doc("`stdio` with `command`, and `http` or `streamable-http` with `url`. `sse` is not supported")},
		{"env", mapOf(scalar).unset("`{}`").
			doc("adds to the program's environment: 256 variables at most. Values can have `${seat:dir}` and `${secret:NAME}`")},
		{"url", text.
			doc("the `http` or `https` address of a server that speaks streamable HTTP, or of a REST API. A query in it is sent with each operation")},
		{"headers", mapOf(scalar).unset("`{}`").doc("headers of each request to `url`: 256 at most. Values can have `${secret:NAME}`")},
		{"oauth", object(keys{
			{"token_url", text.doc("the token endpoint")},
			{"client_id", scalar.doc("the client's id. It can have `${secret:NAME}`")},
			{"client_secret", text.doc("the client's secret, as `${secret:NAME}`")},
			{"scopes", oneOrMore(scalar).unset("`[]`").doc("the scopes to ask for")},
			{"params", mapOf(scalar).unset("`{}`").
				doc("more fields of the token request, such as `audience`, without secrets. For an MCP server, the request has `resource` with the server's `url`; give another value to replace that, or `\"\"` to remove it")},
		}, "token_url", "client_id", "client_secret").doc("OAuth client credentials for `url`. Tokens are renewed on expiry or a 401")},
		{"start_timeout", duration.byDefault("45s").doc("how long the server may take to start and list its tools: 10 minutes at most")},
		{"timeout", duration.byDefault("5m").doc("how long a call may take: 24 hours at most")},
		{"result", size.like("100KB", "1MiB").byDefault("1MiB").
			doc("the size at which a result is truncated and marked as cut: 1KB to 4MiB. An `exec` program or a service gets at most 1 MiB")},
		{"calls", integer(1, company.MaxServerCalls).unset("`8`").
			doc("how many calls one seat can have under way on the server, 1 to 256; further calls wait. For a server with a `url`, the default is the role's `concurrency` if that is higher than 8")},
		{"effects", enum("here", "outside").unset("inferred").
			doc("`here` if the tools change only things [on the node](tools.md#when-a-node-dies), and `outside` otherwise. The default is `here` only if `command` contains `${seat:dir}`")},
		{"reads", oneOrMore(scalar).unset("`[]`").doc("tools that change nothing, although the server does not declare it: 256 at most")},
		{"pass_requester", boolean.byDefault(false).doc("each call tells an MCP server [who asked for the work](requester.md#tell-a-server)")},
		{"operations", mapOf(operation()).
			doc("makes the server at `url` a REST API. 1 to 512 operations, named with letters, digits, `_` and `-`, so that `SERVER__NAME` has at most 64 characters")},
	}).exactlyOne("command", "url")
}

func operation() node {
	return object(keys{
		{"method", anyCase(rest.Methods).doc("`GET` or `HEAD`, which only read; or `POST`, `PUT`, `PATCH` or `DELETE`")},
		{"path", text.like("/orders/{id}").doc("what follows `url`, with arguments in braces: `/orders/{id}`. It has no query")},
		{"description", text.unset("the method and path").doc("the tool's description for the agent: 4 KiB at most")},
		{"args", typed("object", "null").unset("no arguments").
			doc("a JSON Schema of an object, without `$ref`: 256 KiB and 48 levels at most, and 4 MiB for all operations together")},
		{"in", mapOf(oneOrMore(enum(rest.Places...))).unset("[by the method](rest-api.md#where-the-arguments-go)").
			doc("a map from an argument's name to its place in the request: one or more of `query`, `header`, `body` and `whole_body`")},
		{"style", mapOf(enum(rest.Styles...)).unset("`{}`").
			doc("a map from an argument's name to how it is encoded. For a list in a query or a form, `comma`, `space` and `pipe` join the items with that character, and `brackets` writes `a[0]=x`. For an argument in the path, `slashes` allows slashes in its value. Elsewhere, `json` sends the value as JSON text")},
		{"names", mapOf(scalar).unset("`{}`").
			doc("a map from an argument's name to [the API's name for it](rest-api.md#the-names-of-arguments), such as `{page_size: \"page[size]\"}`")},
		{"content_type", text.like(rest.JSON, rest.Form, rest.Multipart).unset("`application/json`").
			doc("another JSON type, `application/x-www-form-urlencoded`, or `multipart/form-data`, without files. If it is set, a body is sent even if the operation has no arguments")},
		{"except_paths", oneOrMore(text.like("/orders/export")).unset("`[]`").
			doc("up to 512 paths of the API's other operations. A call is refused if its arguments would turn `path` into one of them")},
	}, "method", "path")
}

func hook() node {
	filter := mapOf(oneOrMore(typed("string", "number", "boolean", "null")))
	verify := enum(company.VerifyGitHub, company.VerifyGitLab, company.VerifyLinear, company.VerifyShopify, company.VerifyStripe,
		company.VerifyStandard, company.VerifyBearer)
	return object(keys{
		{"to", handle.doc("the seat that gets the deliveries")},
		{"verify", verify.
			doc("how the sender proves who it is: `github`, `gitlab`, `linear`, `shopify`, `stripe`, `standard` or `bearer`")},
		{"secret", secret.doc("the name of the secret on the nodes. It may hold [several keys](values.md#secrets-that-sign)")},
		{"when", filter.called("map of lists").unset("`{}`").
			doc("maps [paths](webhooks.md#filters-and-conversations) to lists of values, and each path must have one of its values: at most 64 paths, with 256 values each")},
		{"unless", filter.called("map of lists").unset("`{}`").doc("maps paths to the values that a delivery must not have")},
		{"conversation", text.doc("the mail's conversation, with paths in braces: `\"issue-{body.issue.number}\"`")},
		{"post_to", postTo},
	}, "to", "verify", "secret")
}

func callback() node {
	return object(keys{
		{"url", text.doc("the `https://` or `http://` address that results are posted to, without credentials")},
		{"secret", secret.doc("the name of the secret that signs them: `whsec_` and base64")},
	}, "url", "secret")
}

func integration() node {
	return object(keys{
		{"exec", program.unset("required, except for `slack`").doc("the program and its arguments")},
		{"every", duration.byDefault("10m").doc("time between passes, at least `15s`")},
		{"secrets", mapOf(secret).doc("the secrets that the program may use, as on a role")},
		{"env", mapOf(scalar).doc("adds to the program's environment, as on a role")},
	})
}

func retention() node {
	return object(keys{
		{"versions", duration.byDefault("720h").doc("how long the estate's replaced versions stay, at least `1s`")},
		{"turns", node{"anyOf": []node{duration, {"const": 0}}}.called("duration").byDefault("720h").
			doc("how long [records of turns](turns.md#the-record), sessions and attachments stay. `0` keeps no records")},
		{"turns_size", size.byDefault("5GiB").
			doc("the most that all records of turns may take together; at least `1MiB`. Beyond it, the oldest are deleted")},
		{"files_size", size.byDefault("5GiB").
			doc("the most that all attachments and sessions may take; at least `1MiB`. Beyond it, new ones are refused")},
	})
}
