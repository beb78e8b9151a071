package companyschema

import (
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

func role() node {
	all := keys{
		"handle": handle.doc("The role's unique name."),
		"title":  text.with("maxLength", company.MaxTitle).doc("What people call the role."),
		"kind":   enum(string(company.Agent), string(company.Human)).byDefault(company.Agent).doc("An agent holds a seat; a human does not."),
	}
	for _, more := range []keys{humanKeys(), seatKeys(), programKeys(), jobKeys(), ruleKeys(), channelKeys(), customerKeys()} {
		maps.Copy(all, more)
	}
	human := node{"properties": keys{"kind": enum(string(company.Human))}, "required": []string{"kind"}}
	return object(all, "handle").with("if", human).with("else", node{"required": []string{"runner"}})
}

func humanKeys() keys {
	return keys{
		"access":     enum("decide", "read", "operate", "admin").doc("What a human may do after signing in."),
		"seats":      oneOrMore(handle).doc("The seats to which a human's access is limited; not with admin."),
		"slack_user": text.doc("A human's Slack member ID, such as U024BE7LH."),
		"email":      text.doc("A human's e-mail address. An agent has an email_account instead."),
		"notify":     oneOrMore(anyCase([]string{company.ViaSlack, company.ViaEmail}, "e-mail")).doc("The channels of a human's notices; [] for none."),
	}
}

func placement() node {
	return object(keys{
		"node":   handle.doc("The one node with this node.id."),
		"labels": mapOf(scalar).doc("All nodes that have all these labels."),
	}).exactlyOne("node", "labels")
}

func seatKeys() keys {
	return keys{
		"placement": placement().doc("The nodes that may run the seat; by default any."),
		"runner":    runner().doc("What works on the seat."),
		"learning": object(keys{
			"by": enum("runner", "chat", "none").doc("runner is the seat's own agent, and chat the model in the node file. none turns reflection off."),
		}, "by").doc("Who reflects on the seat's turns, to learn from them."),
		"memory": object(keys{
			"scope": enum("seat", "sender", "conversation").doc("Which turns share what the seat remembers: all, or those of one sender or one conversation. Without it, a turn keeps the scope that its mail carries."),
		}).doc("Settings of the seat's memory."),
		"schedules":   list(schedule()).doc("Schedules that send the seat mail."),
		"servers":     oneOrMore(handle).doc("The names of the servers whose tools the agent can call."),
		"tools":       mapOf(oneOrMore(scalar)).doc("For a server of the role, the tools that the agent is offered; * is any text."),
		"documents":   oneOrMore(text.like("help/")).doc("The prefixes of the pages that the agent answers from. It reads no other pages, and no seat writes there."),
		"seat_tools":  oneOrMore(enum(seatTools()...)).doc("The built-in tools that the agent is offered; by default all, and [] for none."),
		"concurrency": integer(1, company.MaxConcurrency).byDefault(1).doc("How many turns the seat runs at once, each of another conversation."),
		"lease_ttl":   duration.doc("How long the seat waits for a lost node: from 5s up to the fleet's lease TTL, which is the default."),
		"when_broken": enum("settle", "again").byDefault("settle").doc("For a turn that fails after an outside call: settle records the failure, and again retries."),
		"budget":      budget().doc("Caps on this seat."),
		"price":       price().doc("Dollars per million tokens whose cost is not reported."),

		"prompt_editors": oneOrMore(handle).doc("Human roles that may change the prompt of the seat's model runner, besides admins."),
	}
}

// seatTools returns the built-in tools that a role can choose among.
func seatTools() (names []string) {
	for l := level.Base; l <= level.Max; l++ {
		names = append(names, level.Names(level.Tool, l)...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return name == "charge" || name == "submit" || name == "verdict" })
}

func schedule() node {
	return object(keys{
		"name":         handle.doc("The schedule's name, unique within the role."),
		"cron":         text.like("0 9 * * 1-5", "@daily").doc("Minute, hour, day, month and weekday, as in crontab, or a name such as @daily."),
		"every":        duration.doc("An interval of at least 5s, counted from the Unix epoch."),
		"timezone":     timezone.doc("The time zone of cron; by default the company's."),
		"data":         node{}.doc("The mail's data: 64 KiB at most, as JSON."),
		"conversation": text.doc("The mail's conversation."),
		"post_to":      postTo,
		"catchup":      duration.doc("How late it may still fire: 10s to 24h."),
	}, "name").exactlyOne("cron", "every")
}

func programKeys() keys {
	cpu := typed("number", "string").matching(`^\d+(\.\d+)?$`, "Write a number, such as 1.5.").with("minimum", 0.01).with("maximum", 1024)
	return keys{
		"secrets": secrets,
		"env":     mapOf(scalar).doc("Adds to the environment of the seat's program. Values can have ${secret:NAME}."),
		"user":    scalar.doc("The user of the nodes' machines who runs the seat's programs. Not root."),
		"dir":     text.matching("^/", "Write an absolute path, such as /srv/work.").doc("The absolute working directory of the seat's program."),
		"limits": object(keys{
			"memory":    size.doc("Memory, such as 500MB or 2GB."),
			"cpu":       cpu.doc("Processors, such as 1.5."),
			"processes": integer(1, 1_000_000).doc("Processes with their threads."),
		}).doc("Resource limits for the program and each MCP server."),
		"confine": enum("bwrap", "strict").doc("Bubblewrap hides the node and other seats from the seat's programs. strict needs runner.sandbox, and also hides the home folder and the node's working directory."),
		"network": oneOrMore(scalar).doc("The only hosts that the seat's program and local sandbox can reach, such as api.anthropic.com, *.github.com or localhost:8080; or none. Needs confine."),
	}
}

func jobKeys() keys {
	return keys{
		"supervisor":    handle.doc("The human role that decides the seat's approvals and answers its sandbox's questions; by default any operator."),
		"deputies":      oneOrMore(handle).doc("Human roles that may decide the seat's jobs too."),
		"remind_after":  duration.doc("After how long a waiting job is sent again, and to the deputies. Needs notices_from."),
		"decide_within": duration.doc("After how long an approval is denied and a question fails."),
		"approve":       oneOrMore(scalar).doc("Tools whose calls wait for a person: send, SERVER__TOOL or SERVER__*."),

		"approval_titles": mapOf(text.matching(`\S`, "Write a title such as Refund {amount} for order {order}.")).doc("By tool: how a request for approval is worded. {NAME} stands for an argument."),
		"sandbox": object(keys{
			"command":    program.doc("The program, by absolute path or on PATH, and its arguments."),
			"provider":   oneOrMore(scalar).byDefault("local").doc("local, or a program that hosts sandboxes and its arguments."),
			"env":        mapOf(scalar).doc("The command's variables. Values can have ${secret:NAME}."),
			"timeout":    duration.byDefault("24h").doc("How long one launch may run."),
			"keep":       duration.doc("How long the sandbox is kept while its question is open: by default 30m, or 168h if local."),
			"lost_after": duration.byDefault("15m").doc("How long a sandbox may be unreachable before it counts as lost."),
			"placement":  node{"anyOf": []node{enum("any"), placement()}}.doc("The nodes in whose slots it may run; by default it runs on the seat's holder."),
			"retries":    integer(0, 10).doc("How often a lost launch is repeated: by default 0, or 2 with repository."),
			"checkpoint": duration.doc("How often the command's work is saved, so that a retry on another node continues it: at least 5s. Needs repository."),
			"setup":      program.doc("A program that runs before the command, such as [npm, ci], and its arguments."),
			"cache":      size.doc("How much the role's launches may keep on each node between runs, such as 20GB. Go, npm, pip, uv and Cargo use it."),

			"read": oneOrMore(text.matching(`^(/|~/|\$HOME/|\$\{HOME\}/)`, "Write a path such as ~/.nvm or /home/ada/tools.")).doc("Files and folders that the command can read although confine: strict hides what is around them."),

			"model_provider": scalar.doc("One of providers, or anthropic or openai. The node attaches its key to the command's requests, and counts the tokens. Needs network."),
			"models":         oneOrMore(scalar).doc("The models that the command may ask through model_provider. A request for an unlisted model goes to the first."),
		}, "command").doc("A command for long tasks. An agent starts it with run_sandbox, and runner.sandbox for each mail."),
		"repository": repository().doc("The repository whose labelled issues become pull requests. Needs runner.sandbox, network and a local sandbox."),
	}
}

func repository() node {
	return object(keys{
		"url":   text.like("https://github.com/OWNER/NAME").doc("The repository's web address."),
		"api":   enum("github", "gitea").doc("The kind of forge; gitea is also for Forgejo. Not needed for github.com."),
		"token": secret.doc("The name of the secret that has a bot's token."),
		"app": object(keys{
			"id":  scalar.doc("The App ID or the Client ID."),
			"key": secret.doc("The name of the secret that has the app's private key."),
		}, "id", "key").doc("A GitHub App, instead of token."),
		"label":        scalar.doc("The label that marks the issues to work on."),
		"poll":         duration.byDefault("30s").doc("How often the forge is read: 1s to 24h."),
		"check_rounds": integer(0, 100).byDefault(3).doc("How many launches failed checks may start after a person's last instruction."),
		"protect":      oneOrMore(scalar).doc("Files and folders that the agent may not change, without patterns. Replaces the default: .github, .gitea and .forgejo."),
		"base":         scalar.doc("The branch from which work starts and into which pull requests go, in place of the default branch."),
		"mention":      boolean.byDefault(false).doc("Whether a comment starts a launch only if it mentions the bot."),
		"status":       boolean.byDefault(false).doc("Whether each issue gets one comment that shows the state and the cost of its work."),
		"propose":      boolean.byDefault(false).doc("Whether changes for other mail, such as a schedule's, get a branch and a pull request."),
	}, "url", "label").exactlyOne("token", "app")
}

func customerKeys() keys {
	wording := typed("string", "object").matching(`\S`, "Write the text, or remove the key.").with("additionalProperties", text)
	own := mapOf(wording).with("propertyNames", node{"enum": texts.Keys()})
	return keys{
		"escalate_to":     handle.doc("The human role to which the agent and its customers can hand a conversation."),
		"escalate_within": duration.byDefault("1h").doc("After how long without a person's reply an escalated conversation returns to the agent: 1s to 7d."),
		"language":        text.with("examples", texts.Languages()).byDefault(texts.English).doc("The language of the fixed texts that customers read."),
		"texts":           own.doc("The role's own wording of fixed texts: one text in its language, or a map from languages to texts."),
	}
}

func channelKeys() keys {
	messages := count.with("minimum", 1)
	return keys{
		"web": object(keys{
			"origins":         oneOrMore(text).doc(`The sites that may embed the chat, such as https://shop.example, or "*".`),
			"title":           text.doc("The chat's heading; by default the role's title."),
			"greeting":        text.doc("What visitors read first, in Markdown. The agent does not see it."),
			"secret":          secret.doc("The name of the secret with which a site signs its users in."),
			"require_sign_in": boolean.byDefault(false).doc("Refuses anonymous visitors."),
			"limits": object(keys{
				"visitor": messages.byDefault(100).doc("Messages of one visitor."),
				"address": messages.byDefault(200).doc("Messages from one address."),
				"day":     messages.byDefault(2000).doc("Messages of all visitors."),
				"files":   size.byDefault("500MiB").doc("Files of all visitors; 0 for none."),
			}).doc("What the chat takes in a day."),
		}).doc("The seat's web chat. The role needs a budget, and a memory.scope of sender or conversation."),
		"allowance": object(keys{
			"budget":      percent.byDefault("20%").doc("One party's share of each cap."),
			"jobs":        messages.byDefault(20).doc("One party's open jobs."),
			"files":       size.doc("One party's files in the store; by default 5% of retention.files_size."),
			"connections": messages.byDefault(100).doc("One party's open chats on a node."),
			"anonymous":   percent.byDefault("80%").doc("How much of each resource anonymous visitors and e-mail senders may fill together."),
			"api_tokens": named(object(keys{
				"budget": percent.byDefault("20%").doc("The token's share of each cap."),
				"jobs":   messages.byDefault(20).doc("The token's open jobs."),
				"files":  size.doc("The token's files in the store."),
			})).doc("The API tokens that have an allowance, by name."),
		}).doc("How much one web address, e-mail sender or signed-in user may use."),
		"slack": object(keys{
			"token":          secret.doc("The name of the secret with the bot token."),
			"signing_secret": secret.doc("The name of the secret with the app's signing secret. Required without app_token."),
			"app_token":      secret.doc("The name of the secret with an app-level token, for Socket Mode."),
			"allow":          oneOrMore(text).doc(`The ids of the users and channels that may wake the seat, or "*". With [] it only posts.`),
		}, "token", "allow").doc("The seat's Slack app."),
		"email_account": object(keys{
			"address":  text.doc("The mailbox's address, such as support@shop.example or Shop <support@shop.example>."),
			"imap":     text.doc("imaps://HOST[:993][/FOLDER], or imap://HOST[:143][/FOLDER] for STARTTLS. Without it the account only sends."),
			"smtp":     text.doc("smtps://HOST[:465], or smtp://HOST[:587] for STARTTLS."),
			"user":     scalar.doc("Who logs in to both servers; by default the address."),
			"password": secret.doc("The name of the secret with the password."),
			"oauth": object(keys{
				"token_url":     text.doc("The provider's token endpoint."),
				"client_id":     scalar.doc("The client's id. It can have ${secret:NAME}."),
				"client_secret": text.doc("The client's secret, as ${secret:NAME}."),
				"refresh_token": text.doc("The mailbox's refresh token, as ${secret:NAME}. Without it, the client logs in with its own credentials."),
				"scopes":        oneOrMore(scalar).doc("The scopes to ask for."),
			}, "token_url", "client_id", "client_secret").doc("OAuth for both servers, in place of a password."),
			"forms":       oneOrMore(text).doc(`The addresses and "@domains" of the company's own contact forms, whose Reply-To is the customer.`),
			"sent":        text.doc("The folder that gets a copy of each reply."),
			"allow":       oneOrMore(text).doc(`The addresses and "@domains" that may wake the seat, or "*". With [] it only sends reports.`),
			"max_replies": integer(1, 100_000).byDefault(50).doc("How many messages of one sender are answered in a day."),
		}, "address", "smtp").exactlyOne("password", "oauth").doc("The mailbox that the seat reads and answers from."),
	}
}
