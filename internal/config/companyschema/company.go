package companyschema

import (
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

func document() node {
	return object(keys{
		"company":      settings().doc("The company's name and the settings of all its seats."),
		"providers":    mapOf(provider()).doc("Providers of language models, by name. anthropic and openai are built in."),
		"servers":      named(server()).doc("MCP servers, by name. Roles name those whose tools they may call."),
		"hooks":        named(hook()).doc("Webhooks that send mail to a seat, by name."),
		"callbacks":    named(callback()).doc("Addresses that results are posted to, by name."),
		"integrations": named(integration()).doc("Programs that one node of the fleet runs at intervals, by name."),
		"estate": object(keys{
			"max_size": size.byDefault("2GiB").doc("The limit for history and files together, at least 1MiB."),
		}).doc("Switches on shared tasks, pages and files; {} is enough."),
		"archive": object(keys{
			"keep": mapOf(oneOrMore(text)).doc("By tool, the top-level arguments that the archive keeps for ever, despite erasures."),
		}).doc("Switches on the signed archive of claims, calls and approvals; {} is enough."),
		"retention": retention().doc("How long the fleet keeps what it no longer needs for work."),
		"roles":     list(role()).doc("The company's agents and people."),
	}, "company", "roles").
		with("$schema", "http://json-schema.org/draft-07/schema#").
		with("title", "Tenure company file").
		doc("Which seats a company has, where each may run and what works on it. tenure company validate checks more than this schema can.")
}

var (
	timezone = text.like("UTC", "Europe/Berlin", "America/New_York")
	words    = list(scalar).with("minItems", 1).with("maxItems", company.MaxArgs)
	program  = node{"anyOf": []node{words, text.matching(`^[^\s,]+$`, "Write a list: [program, argument].")}}
	secrets  = mapOf(secret).doc("The secrets that may be used: the name here, and the name on the nodes.")
	postTo   = text.doc("Where the reply goes: callback:NAME, mailto:HANDLE, or the id of a Slack channel.")
)

func settings() node {
	return object(keys{
		"name":         text.with("minLength", 1).with("maxLength", company.MaxName).doc("The company's name. Agent ids are derived from it."),
		"timezone":     timezone.byDefault("UTC").doc("The IANA time zone of schedules and budgets."),
		"url":          text.doc("The public address of the nodes, for links in notices: https://, or http:// on localhost."),
		"notices_from": handle.doc("The seat whose Slack app and mailbox send notices to people."),
		"alerts":       oneOrMore(handle).doc("The human roles who get alerts. Needs notices_from."),
		"budget":       budget().doc("Caps on all seats together."),
		"loop_limit":   amount.doc("How many mails beyond the fourth hop one message may cause; 0 for any number. By default 200, and no limit for programs."),
	}, "name")
}

func budget() node {
	windows := object(keys{
		"day":   amount.doc("The cap from midnight; 0 allows nothing."),
		"week":  amount.doc("The cap from Monday."),
		"month": amount.doc("The cap from the first of the month."),
	})
	return object(keys{
		"tokens": windows.doc("Input plus output tokens, such as 2000000 or 2M."),
		"usd":    windows.doc("Estimated dollars."),
		"turns":  windows.doc("Attempts started, and launches of sandboxes."),
	})
}

func provider() node {
	return object(keys{
		"api":         enum(company.APIChat, company.APIResponses, company.APIAnthropic).doc("The protocol. Required unless the provider is built in."),
		"url":         text.doc("The base address, without credentials. Required unless the provider is built in."),
		"key":         text.doc("The name of the secret on the nodes that has the API key."),
		"headers":     mapOf(scalar).doc("Added to each request. Values can have ${secret:NAME}."),
		"concurrency": integer(1, 100_000).doc("How many requests one node makes at once."),
	})
}

func server() node {
	return object(keys{
		"command": node{"anyOf": []node{words, text}}.doc("A program that speaks MCP, and its arguments. ${seat:dir} is the seat's own folder."),
		"args":    oneOrMore(scalar).doc("More arguments for command, which may then be a string."),
		"type":    anyCase([]string{"stdio", "http", "streamable-http"}, "(streamable)?[-_]*(stdio|http)").doc("The transport. It is inferred, and only checked."),
		"env":     mapOf(scalar).doc("Adds to the program's environment. Values can have ${seat:dir} and ${secret:NAME}."),
		"url":     text.doc("The address of a server that speaks streamable HTTP, or of a REST API."),
		"headers": mapOf(scalar).doc("Headers of each request to url. Values can have ${secret:NAME}."),
		"oauth": object(keys{
			"token_url":     text.doc("The token endpoint of the authorization server."),
			"client_id":     scalar.doc("The client's id. It can have ${secret:NAME}."),
			"client_secret": text.doc("The client's secret, as ${secret:NAME}."),
			"scopes":        oneOrMore(scalar).doc("The scopes to ask for."),
			"params":        mapOf(scalar).doc("More fields of the token request, such as audience. An empty value removes a field."),
		}, "token_url", "client_id", "client_secret").doc("OAuth client credentials for url."),
		"start_timeout": duration.byDefault("45s").doc("How long the server may take to start and list its tools: 10m at most."),
		"timeout":       duration.byDefault("5m").doc("How long a call may take: 24h at most."),
		"result":        size.like("100KB", "1MiB").byDefault("1MiB").doc("The size at which results are truncated: 1KB to 4MiB."),
		"calls":         integer(1, company.MaxServerCalls).doc("Concurrent calls per seat. By default 8, or for a url the role's concurrency if that is higher."),
		"effects":       enum("here", "outside").doc("here if what the tools change stays on the node, else outside."),
		"reads":         oneOrMore(scalar).doc("Tools that change nothing, although the server does not declare it."),

		"pass_requester": boolean.byDefault(false).doc("Each call tells the server who asked for the work, in _meta."),
		"operations":     mapOf(operation()).doc("The operations of the REST API at url, by the names of their tools."),
	}).exactlyOne("command", "url")
}

func operation() node {
	return object(keys{
		"method":       anyCase(rest.Methods).doc("The HTTP method. GET and HEAD only read."),
		"path":         text.like("/orders/{id}").doc("What follows the server's url, with arguments in braces."),
		"description":  text.doc("What the agent reads of the tool."),
		"args":         typed("object", "null").doc("The JSON Schema of the arguments, without references."),
		"in":           mapOf(oneOrMore(enum(rest.Places...))).doc("Where arguments go besides the path. By default the query for GET, HEAD and DELETE, and else the body."),
		"style":        mapOf(enum(rest.Styles...)).doc("How an argument that is a list or an object is spelled, or slashes for one in the path that may have them."),
		"names":        mapOf(scalar).doc("The API's name for each argument that has another name in args."),
		"content_type": text.like(rest.JSON, rest.Form, rest.Multipart).doc("The type of the body: JSON or a form."),
		"except_paths": oneOrMore(text.like("/orders/export")).doc("The paths of other operations of the API, which no argument may spell."),
	}, "method", "path")
}

func hook() node {
	filter := mapOf(oneOrMore(typed("string", "number", "boolean", "null")))
	verify := enum(company.VerifyGitHub, company.VerifyGitLab, company.VerifyLinear, company.VerifyShopify, company.VerifyStripe,
		company.VerifyStandard, company.VerifyBearer)
	return object(keys{
		"to":           handle.doc("The seat that gets the deliveries."),
		"verify":       verify.doc("How the sender proves who it is."),
		"secret":       secret.doc("The name of the secret on the nodes."),
		"when":         filter.doc("Paths such as event or body.action, which must all have one of the listed values."),
		"unless":       filter.doc("Paths of which none may have a listed value."),
		"conversation": text.doc(`The mail's conversation, with paths in braces: "issue-{body.issue.number}".`),
		"post_to":      postTo,
	}, "to", "verify", "secret")
}

func callback() node {
	return object(keys{
		"url":    text.doc("The address that results are posted to, without credentials."),
		"secret": secret.doc("The name of the secret on the nodes that signs them."),
	}, "url", "secret")
}

func integration() node {
	return object(keys{
		"exec":    program.doc("The program and its arguments. Required, except for the built-in slack."),
		"every":   duration.byDefault("10m").doc("The time between passes, at least 15s."),
		"secrets": secrets,
		"env":     mapOf(scalar).doc("Adds to the program's environment. Values can have ${secret:NAME}."),
	})
}

func retention() node {
	return object(keys{
		"versions":   duration.byDefault("720h").doc("How long the estate's replaced versions stay."),
		"turns":      node{"anyOf": []node{duration, {"const": 0}}}.byDefault("720h").doc("How long records of turns, sessions and attachments stay; 0 keeps no records."),
		"turns_size": size.byDefault("5GiB").doc("The limit for all records of turns; the oldest go first."),
		"files_size": size.byDefault("5GiB").doc("The limit for all attachments and sessions; past it, new ones are refused."),
	})
}
