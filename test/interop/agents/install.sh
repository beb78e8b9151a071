# Installs Claude Code, Codex and what agents in TypeScript need from npm, and puts them into PATH. They ask a scripted
# model on this machine, without a key. A trial that needs them sources this file after tools/common.sh.

agents=$root/.cache/agents
way_out="leave out the part howto and say why: make interop NO_AGENTS='reason'"

need "install it, or $way_out" npm node python3
install_npm test/interop/agents "$agents" @anthropic-ai/claude-code/install.cjs ||
	fail "npm could not install the agents, see above; without a registry, $way_out"

export PATH="$agents/node_modules/.bin:$PATH" TENURE_AGENTS=$agents
unset "${!ANTHROPIC_@}" "${!CLAUDE@}" "${!OPENAI_@}" "${!CODEX_@}" # the agents must not find your keys or settings
