# Copies the SDKs and the Python code around them into the temporary folder $work. A script that builds the SDKs sources
# this file after tools/common.sh.

export PYTHONDONTWRITEBYTECODE=1 PIP_DISABLE_PIP_VERSION_CHECK=1 npm_config_update_notifier=false
export npm_config_audit=false npm_config_fund=false npm_config_prefer_offline=true npm_config_loglevel=error
export OTEL_SDK_DISABLED=true # FastAPI must send no traces
unset PYTHONPATH
need 'install it and run this again' git
need_node
need_python

work=$(mktemp -d)
trap 'wait; rm -rf "$work"' EXIT

# Without what git ignores, so that no earlier build is tested.
git ls-files -z --cached --others --exclude-standard sdk examples/frameworks examples/shop test/bench/sdk test/interop/{frameworks,openapi} |
	tar -c --null -T - | tar -x -C "$work"

# pack_typescript compiles the SDK, strictly, into $work/tenure-sdk-VERSION.tgz.
pack_typescript() {
	(cd "$work/sdk/typescript" && npm ci --ignore-scripts && npm pack --pack-destination "$work") >&2
}

# install_langgraph gives the copy of examples/frameworks its .venv.
install_langgraph() {
	local venv=$root/.cache/sdk/frameworks

	install_python "$root/test/interop/frameworks/requirements.txt" "$venv"
	"$venv/bin/pip" install -q --force-reinstall --no-deps "$work/sdk/python"
	"$venv/bin/pip" install -q --no-index -r "$work/examples/frameworks/requirements.txt" # fails if the pins differ
	ln -s "$venv" "$work/examples/frameworks/.venv"
}
