package companyschema

import (
	"slices"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

func role() node {
	all := slices.Concat(seatKeys(), jobKeys(), ruleKeys(), mailKeys(), channelKeys())
	human := node{"properties": node{"kind": enum(string(company.Human))}, "required": []string{"kind"}}
	return object(all, "handle").with("if", human).with("else", node{"required": []string{"runner"}})
}

func seatKeys() keys {
	cpu := typed("number", "string").matching(`^\d+(\.\d+)?$`, "Write a number, such as 1.5.").with("minimum", 0.01).with("maximum", 1024)
	return keys{
		{"handle", handle.doc("a unique name: 1 to 63 characters from a-z, 0-9, `_` and `-`, starting with a letter or digit")},
		{"title", text.with("maxLength", company.MaxTitle).doc("what people call the role, on one line of 256 bytes at most")},
		{"kind", enum(string(company.Agent), string(company.Human)).byDefault(company.Agent).
			doc("`agent` or `human`. A human holds no seat, and has only `handle`, `title`, `access`, `seats`, `slack_user`, `email` and `notify`")},
		{"access", enum("decide", "read", "operate", "admin").
			doc("what a human [may do](rights.md#roles) after signing in: `decide`, `read`, `operate` or `admin`. It does not affect tokens")},
		{"seats", oneOrMore(handle).unset("all").doc("limits a human's `access` to these seats. It cannot be combined with `admin`")},
		{"slack_user", text.doc("a human's Slack member ID, such as `U024BE7LH`")},
		{"email", text.doc("a human's address, for notices, sign-in and `post_to`. No two roles may have the same address")},
		{"notify", oneOrMore(anyCase([]string{company.ViaSlack, company.ViaEmail}, "e-mail")).unset("every possible channel").doc("the channels through which a human gets [notices](notices.md): `slack`, `email`, or `[]` for none")},
		{"prompt_editors", oneOrMore(handle).unset("`[]`").
			doc("up to 100 human roles that may [change the seat's prompt](../howto/edit-a-prompt.md), besides admins. Only with a `model` runner")},
		{"placement", placement().unset("any node").doc("the nodes that may run the seat: `node` or `labels`")},
		{"learning", object(keys{
			{"by", enum("runner", "chat", "none").doc("`runner` for the seat's own agent, `chat` for the node's model, or `none` for no reflection")},
		}, "by").doc("who [reflects](memory.md#reflection) on the seat's turns")},
		{"memory", object(keys{
			{"scope", enum("seat", "sender", "conversation").
				doc("which turns [share memories](memory.md#scopes): all of them (`seat`), or only those of one `sender` or one `conversation`. Without this key, each customer has a scope, and only the company's own work shares a memory")},
		}).doc("settings of the seat's memory")},
		{"secrets", mapOf(secret).unset("`{}`").
			doc("up to 64 [secrets](../howto/agent-tools.md#secrets) that the seat may use. It maps the name that you write in `${secret:NAME}` to the secret's name on the nodes. A name is 1 to 63 letters, digits, `.`, `_` and `-`")},
		{"env", mapOf(scalar).unset("`{}`").
			doc("adds to the environment of the runner's program: 64 variables of 32 KiB at most, none beginning with `TENURE_`. Values can have `${secret:NAME}`")},
		{"user", scalar.unset("the node's user").
			doc("[who runs](isolation.md#user) the seat's programs and servers: a name, or a number in quotes. Not root")},
		{"dir", text.matching("^/", "Write an absolute path, such as /srv/work.").unset("depends on the runner").
			doc("the absolute working directory of the runner's program, which may write there. All of the seat's turns share it. Without `dir`, [the node chooses the folder](turns.md#processes-and-folders)")},
		{"limits", object(keys{
			{"memory", size.unset("no limit").doc("how much memory they may use, such as `500MB` or `2GB`, 1 MB at least; also `MiB` and `GiB`")},
			{"cpu", cpu.unset("no limit").doc("how many processors they may use: 0.01 to 1024")},
			{"processes", integer(1, 1_000_000).unset("no limit").doc("how many processes and threads they may have: 1 to 1000000")},
		}).unset("`{}`").doc("[resource limits](isolation.md#limits) for the program and each MCP server")},
		// Files that have this key stay valid. It has no description, and so no row in the manual.
		{"confine", enum("bwrap", "strict").with("doNotSuggest", true)},
		{"network", oneOrMore(scalar).unset("no limit").
			doc("the only [hosts](#network) that the seat's program and local sandbox can reach: 128 at most, or `none`. Needs [bubblewrap](isolation.md#bubblewrap-and-landlock)")},
		{"servers", oneOrMore(handle).unset("`[]`").doc("names of the `servers` whose tools the seat's agent can call: 16 at most. Not with `echo`")},
		{"seat_tools", oneOrMore(enum(seatTools()...)).unset("all, with [exceptions](turns.md#which-tools-a-seat-has)").doc("the [built-in tools](turns.md#tools) that the agent is offered; `[]` for none")},
		{"documents", oneOrMore(text.like("help/")).
			doc("up to 16 path prefixes, such as `help/`, of the pages that the agent [answers from](../howto/documents.md). `help` without the slash also covers a page with exactly that path, but not `helpdesk/`. It needs `estate`")},
		{"tools", mapOf(oneOrMore(scalar)).unset("`{}`").
			doc("maps a server of the role to up to 512 names of [its tools](../howto/agent-tools.md), in which `*` matches any text. The seat has all tools of a server that is not listed")},
		{"concurrency", integer(1, company.MaxConcurrency).byDefault(1).doc("how many turns the seat [runs at once](turns.md#what-runs-when): 1 to 1,000")},
		{"failover", enum("quick", "patient").unset("by the runner").
			doc("how long the seat [waits for a frozen or cut-off node](../howto/fleet.md#fail-over-in-seconds): `quick` about two seconds, and `patient` the fleet's lease TTL. `model` and `echo` seats are `quick`, and all others `patient`")},
		{"lease_ttl", duration.unset("none").
			doc("from `5s` to `1h`. It makes `quick` the default of `failover`. A planned move waits at most this long for a model's turn")},
		{"when_broken", enum("settle", "again").unset("`settle`, or `again` with a journal").
			doc("what happens to a turn that fails after an outside call: `settle` records the failure, and `again` [retries the turn](turns.md#retries)")},
		{"budget", budget().doc("[caps](budgets.md) on this seat, with the keys of `company.budget`")},
		{"price", price().
			doc("prices in dollars per million tokens, for usage whose cost is not reported. A `model`, `codex` or `acp` seat, or one with `model_provider`, under a `usd` cap needs this key, unless each of its models has its own `price`")},
		{"runner", runner().unset("required for an agent").
			doc("what does the seat's work: one of `model`, `agent`, `acp`, `cli`, `exec`, `service`, `sandbox` and `echo`")},
	}
}

func placement() node {
	return object(keys{
		{"node", handle.doc("the one node with this `node.id`")},
		{"labels", mapOf(scalar).
			doc("all nodes that have all these labels: 1 to 32. Keys and values are 1 to 63 letters, digits, `.`, `_`, `/` and `-`")},
	}).exactlyOne("node", "labels")
}

// seatTools returns the built-in tools that a role can choose among.
func seatTools() (names []string) {
	for l := level.Base; l <= level.Max; l++ {
		names = append(names, level.Names(level.Tool, l)...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return name == "charge" || name == "submit" || name == "verdict" })
}

func jobKeys() keys {
	return keys{
		{"supervisor", handle.unset("any operator").doc("the human role that decides the seat's approvals and answers its sandbox's questions")},
		{"deputies", oneOrMore(handle).unset("`[]`").doc("up to 20 human roles that may decide the seat's jobs too")},
		{"remind_after", duration.unset("never").
			doc("how long a job waits before [a second notice](notices.md#who-is-told-when): 1s to 365d. Needs `notices_from`")},
		{"decide_within", duration.unset("never").
			doc("how long a job [waits for a person](notices.md#who-is-told-when): 1s to 365d. A change also applies to jobs that already wait")},
		{"approve", oneOrMore(scalar).unset("`[]`").
			doc("tools whose calls wait for a person: `send`, `SERVER__TOOL`, or a prefix followed by `*`, such as `SERVER__*`. Nodes refuse the seat if an entry matches no tool")},
		{"approval_titles", mapOf(text.matching(`\S`, "Write a title such as Refund {amount} for order {order}.")).unset("`{}`").
			doc("a map from tools, named as in `approve`, to the [title](jobs.md#titles) of a request for approval, in at most 200 bytes. `{NAME}` stands for an argument")},
		{"sandbox", object(keys{
			{"command", program.doc("the program, by absolute path or on `PATH`, and its arguments")},
			{"placement", node{"anyOf": []node{enum("any"), placement()}}.called("map").unset("the seat's holder").
				doc("`any`, or the nodes in whose [slots](jobs.md#placed-sandboxes) the sandbox may run. Not with `provider`")},
			{"retries", integer(0, 10).unset("`0`, or `2` with `repository`").doc("how often a job's lost launches are repeated: 10 at most")},
			{"checkpoint", duration.unset("`1m` with `repository`").
				doc("how often work that is to be pushed is [saved](repository.md#checkpoints): at least `5s`. Needs `repository`")},
			{"setup", program.
				doc("a program and its arguments, which [runs before the command](jobs.md#setup), such as `[npm, ci]`. Not with `provider`")},
			{"cache", size.
				doc("how much the role's launches may keep in [a cache](isolation.md#the-cache) on each node, such as `20GB`. Not with `provider`")},
			{"provider", oneOrMore(scalar).byDefault("local").
				doc("[a program that hosts sandboxes](jobs.md#providers), and its arguments. A local sandbox runs on a node, under the role's `user`, `limits` and `network`")},
			{"model_provider", scalar.
				doc("one of `providers`, or `anthropic` or `openai`, which the command asks through [a proxy](jobs.md#the-model-proxy). Needs `network`, and under a `usd` cap the role's `price`. Not with `provider`")},
			{"models", oneOrMore(scalar).
				doc("up to 16 [models that the command may ask](jobs.md#which-model-the-command-asks). Only with `model_provider`")},
			{"read", oneOrMore(text.matching(`^(/|~/|\$HOME/|\$\{HOME\}/)`, "Write a path such as ~/.nvm or /home/ada/tools.")).
				doc("files and folders that the command [can read](isolation.md#show-more) although isolation hides them, each as an absolute path or beginning with `~/`. Not with `provider`")},
			{"env", mapOf(scalar).unset("`{}`").doc("the command's variables. Values can have `${secret:NAME}`")},
			{"timeout", duration.byDefault("24h").doc("how long one launch may run")},
			{"keep", duration.unset("`30m`, or `168h` if local").doc("how long the sandbox is kept while its question is open")},
			{"lost_after", duration.byDefault("15m").
				doc("how long a sandbox may be unreachable before it ends itself and counts as lost. A value below three lease TTLs is raised to that. See also [the quick retry](repository.md#the-quick-retry)")},
		}, "command").
			doc("gives the agent the tool `run_sandbox`. The arguments, variables and paths under this key may total 32 KiB")},
		{"repository", repository().
			doc("the [repository](repository.md) whose labelled issues become pull requests. Needs `runner.sandbox`, `network` and a local sandbox. Neither `env` nor `sandbox.env` may have its secret")},
	}
}

func repository() node {
	return object(keys{
		{"url", text.like("https://github.com/OWNER/NAME").
			doc("the web address, which ends with `/OWNER/NAME` or `/OWNER/NAME.git`. Gitea may be served under a path. No ssh, credentials or query")},
		{"api", enum("github", "gitea").unset("`github` for github.com, else required").doc("`github`, or `gitea` for Gitea and Forgejo")},
		{"token", secret.unset("required without `app`").doc("the name of the secret on the nodes that has a bot's token")},
		{"app", object(keys{
			{"id", scalar.doc("its App ID or Client ID")},
			{"key", secret.doc("the name of the secret on the nodes that has its private key")},
		}, "id", "key").doc("a GitHub App, instead of `token`")},
		{"label", scalar.doc("the label that marks the issues to work on; no comma")},
		{"poll", duration.byDefault("30s").doc("how often the forge is read: 1s to 24h")},
		{"check_rounds", integer(0, 100).byDefault(3).doc("how many launches failed checks may start after a person's last instruction: 0 to 100")},
		{"protect", oneOrMore(scalar).unset("`[.github, .gitea, .forgejo]`").
			doc("up to 50 files and folders that the agent [may not change](repository.md#the-holders-checks), from the repository's root, without `..` or patterns. A list replaces the default, and `[]` protects nothing")},
		{"base", scalar.unset("the default branch").doc("[the branch](repository.md#the-base-branch) from which work starts, and into which pull requests go")},
		{"mention", boolean.byDefault(false).doc("a comment starts a launch only if it [mentions the bot](repository.md#what-starts-a-launch)")},
		{"status", boolean.byDefault(false).
			doc("each issue gets [one comment](repository.md#the-status-comment) with the state and the cost of its work")},
		{"propose", boolean.byDefault(false).
			doc("changes for other mail, such as a schedule's, [get a pull request](repository.md#other-mail) too. Whoever can send mail to the seat can then run code in CI")},
	}, "url", "label").exactlyOne("token", "app")
}

var messages = count.with("minimum", 1)

func mailKeys() keys {
	wording := typed("string", "object").matching(`\S`, "Write the text, or remove the key.").with("additionalProperties", text)
	own := mapOf(wording).with("propertyNames", node{"enum": texts.Keys()})
	return keys{
		{"schedules", list(schedule()).unset("`[]`").doc("[schedules](schedules.md) that send the seat mail: 32 at most")},
		{"allowance", object(keys{
			{"budget", percent.byDefault("20%").
				doc("a party's share of each cap, from `1%` to `100%`. The default has [a minimum](senders.md#what-one-party-gets)")},
			{"jobs", messages.byDefault(20).doc("how many open jobs a party can have. One visitor of a web chat can have at most 5")},
			{"files", size.unset("5% of the store").
				doc("how much of `retention.files_size` a party's files may take; at least `1MiB`. This default also has a minimum")},
			{"connections", messages.byDefault(100).doc("how many chats a party can have open on one node")},
			{"anonymous", percent.byDefault("80%").
				doc("the share that all anonymous visitors and e-mail senders together may use. The default is [higher in some cases](senders.md#what-all-strangers-get-together)")},
			{"api_tokens", named(object(keys{
				{"budget", percent.byDefault("20%").doc("that token's share of each cap")},
				{"jobs", messages.byDefault(20).doc("how many open jobs that token can have")},
				{"files", size.unset("5% of the store").doc("how much that token's stored files may take")},
			})).doc("up to 256 API tokens, by name, each of which counts as a party")},
		}).doc("what [one outside party](senders.md#who-is-a-party) may use")},
		{"escalate_to", handle.unset("nobody").doc("the human role to which a conversation can be [escalated](conversations.md#escalations)")},
		{"escalate_within", duration.byDefault("1h").doc("how long an escalated conversation waits for a person's reply: 1s to 7d. Needs `escalate_to`")},
		{"language", text.with("examples", texts.Languages()).byDefault(texts.English).
			doc("the language of the [fixed texts](texts.md) that customers read: `en`, `de`, `fr` or `es`. A region, as in `de-AT`, is ignored")},
		{"texts", own.unset("`{}`").
			doc("a map from the key of a fixed text to the role's own wording, in at most 1,000 bytes. The wording is one text in the role's language, or a map from languages to texts")},
	}
}

func schedule() node {
	return object(keys{
		{"name", handle.doc("unique within the role, and spelled like a handle")},
		{"cron", text.like("0 9 * * 1-5", "@daily").
			doc("minute, hour, day, month and weekday, as in crontab, or a name such as `@daily`. A schedule has either this or `every`")},
		{"every", duration.doc("an interval of at least `5s`, counted from the Unix epoch")},
		{"timezone", timezone.unset("the company's").doc("the time zone of `cron`")},
		{"data", node{}.called("any").unset("`{}`").doc("the mail's data: 64 KiB at most, as JSON")},
		{"conversation", text.doc("the mail's conversation: 256 bytes at most")},
		{"post_to", postTo},
		{"catchup", duration.unset("half the period, at least `2m` and at most `2h`").doc("how late a missed run may still fire: `10s` to `24h`")},
	}, "name").exactlyOne("cron", "every")
}

func channelKeys() keys {
	return keys{
		{"web", object(keys{
			{"origins", oneOrMore(text).
				doc("up to 64 sites that may embed it, such as `https://shop.example`, or `\"*\"`. Its own page always works")},
			{"title", text.unset("the role's").doc("the chat's heading")},
			{"greeting", text.doc("what visitors read first, in Markdown: 2,000 bytes at most. The agent does not see it")},
			{"secret", secret.doc("the name of the secret with which a site signs its users in")},
			{"require_sign_in", boolean.byDefault(false).doc("refuses anonymous visitors")},
			{"limits", object(keys{
				{"visitor", messages.byDefault(100).doc("messages from one visitor")},
				{"address", messages.byDefault(200).doc("messages from one IP address, or from one IPv6 /56 network")},
				{"day", messages.byDefault(2000).doc("messages from all visitors together")},
				{"files", size.byDefault("500MiB").doc("files from all visitors together; `0` allows none. One IP address may send at most 200 MiB")},
			}).doc("how much the chat accepts in a day")},
		}).
			doc("the seat's [web chat](../howto/web-chat.md). The role needs a `budget`")},
		{"slack", object(keys{
			{"token", secret.doc("the name of the secret with the bot token")},
			{"signing_secret", secret.unset("required without `app_token`").doc("the name of the secret with the app's signing secret, for events by HTTP")},
			{"app_token", secret.doc("the name of the secret with an app-level token, for Socket Mode")},
			{"allow", oneOrMore(text).
				doc("ids of the users and channels that may wake the seat, or `\"*\"`: 1,024 at most. With `[]` the seat only posts")},
		}, "token", "allow").doc("the seat's [Slack app](../howto/slack.md)")},
		{"email_account", object(keys{
			{"address", text.doc("`support@shop.example`, or `Shop <support@shop.example>`")},
			{"imap", text.
				doc("`imaps://HOST[:993][/FOLDER]`, or `imap://HOST[:143][/FOLDER]` for STARTTLS. The folder is `INBOX` by default. Without `imap` the account only sends, and cannot have `forms`, `sent` or senders in `allow`")},
			{"smtp", text.doc("`smtps://HOST[:465]`, or `smtp://HOST[:587]` for STARTTLS")},
			{"user", scalar.unset("the address").doc("the user name for the IMAP and SMTP servers")},
			{"password", secret.unset("required without `oauth`").doc("the name of the secret with the password")},
			{"oauth", object(keys{
				{"token_url", text.doc("the provider's token endpoint: `https`, except on loopback")},
				{"client_id", scalar.doc("the client's id. It can have `${secret:NAME}`")},
				{"client_secret", text.doc("the client's secret, as `${secret:NAME}`")},
				{"refresh_token", text.
					doc("the mailbox's refresh token, as `${secret:NAME}`. Without it, the client logs in with its own credentials")},
				{"scopes", oneOrMore(scalar).unset("`[]`").doc("the scopes to ask for with client credentials. A refresh token keeps the scopes that it was granted")},
			}, "token_url", "client_id", "client_secret").
				doc("[OAuth](../howto/email-oauth.md) for both servers, in place of `password`. In `${secret:NAME}` below it, NAME is looked up in the role's `secrets` first, and is otherwise the secret's name on the nodes")},
			{"allow", oneOrMore(text).unset("required with `imap`").
				doc("the addresses and `\"@domains\"` that may wake the seat, or `\"*\"`: 1,024 at most. With `[]` the seat only sends reports")},
			{"forms", oneOrMore(text).unset("`[]`").
				doc("up to 1,024 addresses and `\"@domains\"` from which the company's own [contact forms](../howto/contact-forms.md) send. A whole domain causes a warning, and that of a large mail provider is refused")},
			{"sent", text.
				doc("the folder that gets a copy of each reply, such as `Sent`. It cannot be the folder that the seat reads")},
			{"max_replies", integer(1, 100_000).byDefault(50).doc("how many messages from one sender are answered in a day (UTC): 1 to 100,000")},
		}, "address", "smtp").exactlyOne("password", "oauth").doc("the [mailbox](email.md) that the seat reads and answers from")},
	}
}
