# What the scripts of the build, the trials and the benchmarks share. A script sources this file first, and then runs in
# the root of the checkout.
set -euo pipefail

here=$(realpath "$(dirname "$0")") # the folder of the script
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export CGO_ENABLED=0

root=$PWD
tenure=$root/bin/tenure
console=internal/node/console/ui

# bin has what is built from this checkout. All checkouts share cache, so each name in it includes a version.
bin=$root/.cache/bin
cache=${CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/tenure}

# Per package, and several times what the slowest needs. It makes a test that hangs print its stacks.
timeout=${TEST_TIMEOUT:-30m}

# Packages whose tests wait the longest. They start first, and the others compute meanwhile.
longest=(./test/e2e ./internal/broker ./internal/broker/server ./internal/node ./test/sim ./internal/turn ./internal/job/jobhost ./internal/fleet/seat ./internal/fleet/duty)

# args has the words of ARGS. Quotes keep words together, as in the shell, but nothing is expanded.
args=()
if [[ -n ${ARGS-} ]]; then
	words=$(xargs printf '%s\n' <<<"$ARGS")
	mapfile -t args <<<"$words"
fi

# fail MESSAGE ends the script.
fail() {
	echo "${0#"$root"/}: $*" >&2
	exit 1
}

# need ADVICE PROGRAM... fails if one of the programs is missing.
need() {
	local program
	for program in "${@:2}"; do
		command -v "$program" >/dev/null || fail "$program is missing; $1"
	done
}

# has_node VERSION succeeds if Node.js is at least that new.
has_node() {
	command -v node >/dev/null && printf 'v%s\n%s\n' "$1" "$(node --version)" | sort -VC
}

# need_node fails without npm and the Node.js that the project's tools require.
need_node() {
	has_node 26 && command -v npm >/dev/null || fail 'install Node.js 26 or newer, with npm'
}

# need_python sets python to the program that .python-version names, and fails without it.
need_python() {
	python=python$(<"$root/.python-version")
	need 'install it, with venv' "$python"
}

# skip_without_agents NAME ends the script if NO_AGENTS gives a reason.
skip_without_agents() {
	if [[ -n ${NO_AGENTS-} ]]; then
		echo "$1: left out because: $NO_AGENTS"
		exit 0
	fi
}

# note_no_confine NAME prints the reason that NO_CONFINE gives. The tests read that variable themselves.
note_no_confine() {
	if [[ -n ${NO_CONFINE-} ]]; then
		echo "$1: programs are not kept apart because: $NO_CONFINE"
	fi
}

# build writes $tenure.
build() {
	make --no-print-directory build
}

# build_releases links each release into .cache/compat.
build_releases() {
	GOGC=400 tools/releases "$cache" .cache/compat
}

# gofmt_all FLAG runs gofmt on every Go file.
gofmt_all() {
	find . \( -name '.?*' -o -name node_modules -o -path ./data -o -path ./bin \) -prune -o -name '*.go' -exec gofmt "$1" {} +
}

# retest is go test without cached results. In a stage of CI, it runs a failed test once more.
retest() {
	go run ./test/retest "$@"
}

# race_test is retest with the race detector, which leaves room for fewer tests at once.
#
# These builds share nothing with the others, so their own compiler flags cost no reuse. Checks of pointer conversions are
# slow, and the product does not use package unsafe. Reports need no debugging information. Without atexit_sleep_ms, each
# program would sleep for a second before it ends.
race_test() {
	local parallel=${RACE_PARALLEL:-3}

	CGO_ENABLED=1 GOGC=200 GORACE="atexit_sleep_ms=50 suppressions=\"$root/tools/race.supp\"" \
		retest -race -gcflags='all=-d=checkptr=0 -dwarf=false' -toolexec=nice -shuffle=on -p "$parallel" -parallel "$parallel" \
		-timeout "${RACE_TIMEOUT:-$timeout}" "$@" 2>&1 | tools/progress
}

# quiet drops the progress lines of `go test -v` and the subtests that passed.
quiet() {
	grep --line-buffered -vE '^(=== | +--- PASS)' || true
}

# no_progress drops only the progress lines.
no_progress() {
	grep --line-buffered -v '^=== ' || true
}

# install_npm FROM DIR [SCRIPT] installs the packages that FROM/package-lock.json pins into DIR, unless DIR has them.
# It runs no script of theirs except SCRIPT, a path below node_modules that puts a package's program in its place.
install_npm() {
	local from=$1 dir=$2 script=${3-}
	need_node
	cmp -s "$from/package-lock.json" "$dir/installed" && return

	mkdir -p "$dir"
	cp "$from"/package{,-lock}.json "$dir"
	(cd "$dir" && npm ci --prefer-offline --ignore-scripts --no-audit --no-fund) || return
	if [[ -n $script ]]; then
		node "$dir/node_modules/$script" || return
	fi
	cp "$from/package-lock.json" "$dir/installed"
}

# install_console installs the packages that build, lint and test the console.
install_console() {
	need_node
	if [[ $console/package-lock.json -nt $console/node_modules ]]; then
		(cd "$console" && npm ci --prefer-offline --no-fund --no-audit)
		touch "$console/node_modules"
	fi
}

# install_python REQUIREMENTS DIR makes the virtual environment DIR, unless it has these requirements and this Python.
install_python() (
	need_python
	wanted=$("$python" -c 'import sys; print(sys.base_prefix, sys.version)' && cat "$1")

	mkdir -p "$(dirname "$2")"
	exec 9>"$2.lock"
	flock 9 # other checkouts may share DIR

	cmp -s - "$2/installed" <<<"$wanted" && return
	"$python" -m venv --clear "$2"
	"$2/bin/pip" install -q -r "$1"
	echo "$wanted" >"$2/installed"
)

# install_conda VARIABLE PACKAGE VERSION PROGRAM exports the path of PROGRAM in VARIABLE. It installs PACKAGE into the
# cache from conda-forge, unless VARIABLE names a program already.
install_conda() {
	local variable=$1 package=$2 version=$3
	local dir=$cache/$package-$version
	local program=$dir/bin/$4

	if [[ -z ${!variable-} && ! -x $program ]]; then
		need "install it, or set $variable to the path of $4" micromamba
		micromamba create -q -y -p "$dir" --override-channels -c conda-forge "$package=$version"
	fi
	export "$variable=${!variable:-$program}"
}
