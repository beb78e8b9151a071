package companyschema

import (
	"maps"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/runners"
)

var prompt = text.with("minLength", 1).with("maxLength", company.MaxPrompt)

func runner() node {
	return object(keys{
		"exec":  program.doc("A program of yours and its arguments."),
		"agent": enum(company.Agents...).doc("An agent that is installed on the nodes."),
		"cli": object(keys{
			"command": program.doc("The agent and its arguments. {url} is where it finds its tools, and {config} a file with the text of config."),
			"env":     mapOf(scalar).doc("Adds to the agent's environment. Values can have {url}, {config} and {token}."),
			"config":  text.doc("The text of the agent's own configuration. {url} and {token} in it are replaced."),
		}, "command").doc("Any other agent with a command line that can use MCP servers."),
		"acp": program.doc("An agent that speaks the Agent Client Protocol, and its arguments."),
		"service": object(keys{
			"url":     text.doc("Its WebSocket address, such as wss://agents.example/support."),
			"headers": mapOf(scalar).doc("Sent when the node connects. Values can have ${secret:NAME}."),
		}, "url").doc("An agent that you deploy yourself, and that speaks the protocol of exec over a WebSocket."),
		"model":   model().doc("A language model."),
		"sandbox": object(keys{}).doc("{} hands each mail to the role's sandbox, and replies with its output."),
		"echo":    object(keys{}).doc("{} echoes each mail, for testing."),

		"args":         oneOrMore(scalar).doc("Arguments for agent."),
		"prompt":       prompt.doc("What agent, cli, acp or sandbox is to do. A model has its prompt under model."),
		"permit":       oneOrMore(enum(runners.ToolKinds...)).doc("The kinds of its own tools that an acp agent may use when it asks."),
		"timeout":      duration.byDefault("10m").doc("How long a turn may take: 24h at most."),
		"session":      enum("conversation").doc("Each conversation keeps its working folder on any node, and with agent or acp its session too."),
		"session_size": size.byDefault("64MiB").doc("The most that is stored of one session with its files: 64KiB to 1GiB."),
		"keep_alive":   duration.doc("How long the program of exec stays for its next turn, or a connection to a service is reused: 24h at most."),
		"multiplex":    boolean.byDefault(false).doc("One kept program gets all turns, and so sees every memory scope. Needs keep_alive."),
		"opening":      boolean.byDefault(true).doc("With false, the first line of a turn of exec or service has no memory, which saves processor time. The memory's tools stay."),
		"acts_outside": boolean.byDefault(false).doc("The program or service has side effects beyond the seat's tools, so every failed turn follows when_broken."),
	}).exactlyOne(runners.Keys()...).with("dependencies", map[string][]string{"agent": {"prompt"}, "cli": {"prompt"}, "acp": {"prompt"}})
}

func model() node {
	choice := keys{
		"provider": text.like("anthropic", "openai").doc("One of providers, anthropic or openai; by default the node's chat."),
		"name":     text.doc("The provider's name for the model. Required with a provider."),
		"options":  typed("object", "null").doc("Added to each request, such as temperature."),
		"price":    price().doc("Dollars per million tokens of this model; by default the role's price."),
	}
	needsName := map[string][]string{"provider": {"name"}}
	all := keys{
		"prompt":   prompt.doc("What the model is to do."),
		"review":   prompt.doc("What a good answer is. The model reviews each answer against it before the turn ends."),
		"history":  integer(0, 2_000_000).byDefault(32_000).doc("How many tokens of its conversation's earlier turns the model reads: at least 500, or 0."),
		"style":    enum("chat", "json").byDefault("json").doc("How the model reads its mail: chat gives it a person's words as her message, json the turn line."),
		"fallback": list(object(choice).with("dependencies", needsName)).doc("Models that take over, in order. They inherit nothing from the first."),
	}
	maps.Copy(all, choice)
	return object(all, "prompt").with("dependencies", needsName)
}

func price() node {
	long := rates()
	long["above"] = amount.doc("A request is long if it has more input tokens than this, cached ones included.")

	all := rates()
	all["long"] = object(long, "above", "input", "output").doc("The prices of all tokens of a long request.")

	return object(all, "input", "output")
}

func rates() keys {
	return keys{
		"input":       amount.doc("Of input that was not cached."),
		"cached":      amount.doc("Of cached input; by default as input."),
		"cache_write": amount.doc("Of input that was written to the cache; by default 1.25 times input."),
		"output":      amount.doc("Of output."),
	}
}
