#!/bin/sh
# Runs Codex in a sandbox that has model_provider. The brief is on stdin, and the arguments go to `codex exec`.
#
# Codex's own sandbox is off, because it would forbid commits; the node's isolation and the role's network apply instead.
# Web search is off, because it runs at the provider, and the proxy would remove it.
set -eu
: "${JOB_MODEL_URL:?write model_provider into the sandbox of this role}"

# Codex shapes its requests for its model, so it must know the role's. A --model among the arguments still wins.
if [ -n "${JOB_MODEL-}" ]; then
	set -- -c "model=\"$JOB_MODEL\"" "$@"
fi

exec codex exec --skip-git-repo-check --sandbox danger-full-access \
	-c model_provider=tenure \
	-c "model_providers.tenure={name=\"tenure\",base_url=\"$JOB_MODEL_URL/v1\",env_key=\"OPENAI_API_KEY\",wire_api=\"responses\"}" \
	-c 'web_search="disabled"' -c analytics.enabled=false -c check_for_update_on_startup=false \
	"$@" -
