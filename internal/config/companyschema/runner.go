package companyschema

import (
	"slices"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/runners"
)

var prompt = text.with("minLength", 1).with("maxLength", company.MaxPrompt)

func runner() node {
	return object(keys{
		{"exec", program.doc("[a program of yours](exec-protocol.md) and its arguments: 256 at most, each of 32 KiB at most")},
		{"service", object(keys{
			{"url", text.doc("its address, with `wss://` or `ws://`. `ws://` draws a warning, except on loopback or `localhost`")},
			{"headers", mapOf(scalar).doc("sent when the node connects. Values can have `${secret:NAME}`")},
		}, "url").doc("[an agent that you deploy yourself](services.md)")},
		{"agent", enum(company.Agents...).doc("[an agent](agent-runners.md) that is installed on the nodes: `claude-code` or `codex`")},
		{"args", oneOrMore(scalar).unset("`[]`").doc("arguments for `agent`, within the limits of `exec`")},
		{"cli", object(keys{
			{"command", program.
				doc("the agent and its arguments, within the limits of `exec`. `{url}` is replaced by the address of the seat's tools, and `{config}` by the path of a file with the text of `config`")},
			{"env", mapOf(scalar).unset("`{}`").
				doc("adds to the agent's environment: 256 variables at most. Values can have `{url}`, `{config}` and `{token}`. The agent must present that token to get its tools")},
			{"config", text.doc("the text of the agent's own configuration. It can have `{url}` and `{token}`")},
		}, "command").doc("[any other agent](agent-runners.md#other-agents) with a command line that can use MCP servers")},
		{"acp", program.
			doc("[an agent that speaks the Agent Client Protocol](agent-runners.md#acp-agents) and its arguments, within the limits of `exec`")},
		{"permit", oneOrMore(enum(runners.ToolKinds...)).unset("`[]`").
			doc("the kinds of its own tools that an `acp` agent may use when it asks for permission: `read`, `search`, `edit`, `delete`, `move`, `execute`, `fetch`, `think`, `switch_mode`, `other`")},
		{"prompt", prompt.unset("required with `agent`, `cli` and `acp`").doc("what the agent is to do: 20,000 characters at most. A `model` has its own `prompt`")},
		{"model", model().doc("[a language model](model-runner.md)")},
		{"sandbox", object(keys{}).doc("`{}` [hands each mail to the role's sandbox](jobs.md#the-sandbox-runner). It can have a `prompt`")},
		{"echo", object(keys{}).doc("`{}` echoes each mail, for testing")},
		{"timeout", duration.byDefault("10m").doc("how long a turn may take: 24 hours at most. Not with `echo` or `sandbox`")},
		{"session", enum("conversation").
			doc("`conversation` keeps each conversation's [session and working folder](agent-runners.md#sessions). With `exec` and `cli` it keeps [only the folder](exec-protocol.md#a-folder-for-each-conversation), and excludes `dir` and `keep_alive`")},
		{"session_size", size.byDefault("64MiB").doc("the largest session, with its files, that the fleet stores: 64KiB to 1GiB")},
		{"keep_alive", duration.
			doc("how long the program [stays for its next turn](exec-protocol.md#keep-the-program-running), or up to what age a [connection to a service](services.md#connections) is reused: 24 hours at most. Only with `exec` and `service`")},
		{"multiplex", boolean.byDefault(false).
			doc("one long-running process [serves all turns](exec-protocol.md#multiplex), and so sees every memory scope. Only with `exec` and `keep_alive`")},
		{"model_provider", scalar.
			doc("one of `providers`, or `anthropic` or `openai`, which the program [asks through the node](journal.md). Under a `usd` cap it needs the role's `price`. Only with `exec`, and not with `multiplex`")},
		{"models", oneOrMore(scalar).unset("any").
			doc("up to 16 models that the program may ask. A request for another goes to the first. Only with `model_provider`")},
		{"journal", boolean.unset("`true` with `model_provider`").
			doc("a further attempt [gets the recorded answers](journal.md#the-journal) to its requests and calls. Not with `acts_outside` or `session`, which make `false` the default")},
		{"opening", boolean.byDefault(true).
			doc("with `false`, a turn's first line [has no `memory`](exec-protocol.md#turns-without-an-opening). Only with `exec` and `service`")},
		{"acts_outside", boolean.byDefault(false).
			doc("declares that the program or service has side effects beyond the seat's tools, such as in its own shell. Every failed turn then follows `when_broken`")},
	}).exactlyOne(runners.Keys()...).with("dependencies", map[string][]string{"agent": {"prompt"}, "cli": {"prompt"}, "acp": {"prompt"}})
}

func model() node {
	choice := keys{
		{"provider", text.like("anthropic", "openai").unset("the node's `chat`").doc("one of `providers`, `anthropic` or `openai`")},
		{"name", text.unset("the node's `chat.model`").doc("the model; required with a `provider`")},
		{"options", typed("object", "null").
			doc("fields that are added to each request, 64 KiB at most. They cannot include `model`, `messages`, `input`, `system`, `instructions`, `tools` or `stream`")},
		{"price", price().unset("the role's").doc("this model's prices, with the keys of `roles[].price`")},
	}
	needsName := map[string][]string{"provider": {"name"}}
	all := keys{
		{"prompt", prompt.doc("what the model is to do: 20,000 characters at most")},
		{"review", prompt.
			doc("what a good answer is, for the [review of each answer](model-runner.md#review): 20,000 characters at most")},
		{"style", enum("chat", "json").byDefault("json").
			doc("how the model [reads its mail](model-runner.md#style): `chat` or `json`. `chat` also changes [its tools](turns.md#which-tools-a-seat-has)")},
		{"history", integer(0, 2_000_000).byDefault(32_000).
			doc("how many tokens of the conversation's [earlier turns](model-runner.md#history) the model reads: 500 to 2,000,000. With `0` it gets only the last ten turns, as part of the turn's `memory`")},
		{"fallback", list(object(choice).with("dependencies", needsName)).
			doc("up to 8 models that [take over](model-runner.md#fallbacks), in order. They inherit nothing from the first")},
	}

	return object(slices.Insert(all, len(all)-1, choice...), "prompt").with("dependencies", needsName)
}

func price() node {
	above := key{"above", amount.doc("a request is long if it has more input tokens than this, cached ones included")}
	long := object(slices.Insert(rates("long."), 0, above), "above", "input", "output").doc("the prices of all tokens of a [long request](model-protocols.md#long-requests)")

	return object(append(rates(""), key{"long", long}), "input", "output")
}

// rates returns the prices, which lie below a prefix in price.
func rates(prefix string) keys {
	return keys{
		{"input", amount.doc("input that was not cached")},
		{"cached", amount.unset("as `" + prefix + "input`").doc("input that was read from the cache")},
		{"cache_write", amount.unset("1.25 times `" + prefix + "input`").doc("input that was written to the cache")},
		{"output", amount.doc("output")},
	}
}
