# usage: sh -c SCRIPT tenure GIT URL COMMIT BRANCH BUNDLE UNREADY COMMAND [ARGUMENT]...
#
# Runs a command in a checkout of COMMIT. If it succeeds and BRANCH is not empty, its work is written to the file BUNDLE, which
# stays empty if there is none. The file UNREADY exists until the command starts.
#
# This runs inside the sandbox, because git runs programs that a tree's settings name. The holder trusts nothing that it does.
set -eu
tenure_git=$1 tenure_url=$2 tenure_start=$3 tenure_branch=$4 tenure_bundle=$5 tenure_unready=$6
shift 6
tenure_secrets=${JOB_SECRETS-} # one in each line
unset JOB_SECRETS

g() { "$tenure_git" -c core.hooksPath=/dev/null "$@" </dev/null; }

check_out() {
	find . -mindepth 1 -delete &&
		g clone --quiet --no-checkout --filter=blob:none --config user.name="$JOB_SEAT" --config user.email="$JOB_SEAT@tenure.invalid" \
			-- "$tenure_url" . &&
		g checkout --quiet -B "${tenure_branch:-$(g symbolic-ref --short HEAD)}" "$tenure_start"
}

# The launch after a question finds the checkout of the launch before.
if [ ! -e .git ]; then
	: >"$tenure_unready"
	{ check_out || { sleep 2 && check_out; } || { sleep 20 && check_out; }; } >&2 || exit
	rm "$tenure_unready"
fi

[ -n "$tenure_branch" ] || exec "$@"
"$@"

exec 3>&1 >&2

# The holder has these commits already.
tenure_known="$tenure_start $(g rev-parse --quiet --verify refs/remotes/origin/HEAD || true)"

# has_work REF [--remotes]
has_work() { [ -n "$(g rev-list --max-count=1 --ignore-missing "$1" --not $tenure_known ${2-} --)" ]; }

# The command may have committed its work, and then left that branch. A side branch may be an abandoned attempt, so it counts only
# if there is no other work.
on_branch() { [ "$(g branch --show-current)" = "$tenure_branch" ]; }
if has_work HEAD --remotes; then
	:
elif has_work "refs/heads/$tenure_branch"; then
	on_branch || g checkout --quiet "$tenure_branch" -- || g checkout --quiet --force "$tenure_branch" --
elif [ -z "$(g status --porcelain)" ] || { ! on_branch && g diff --quiet HEAD --; }; then
	for tenure_other in $(g for-each-ref --format='%(refname)' --sort=-committerdate refs/heads); do
		if has_work "$tenure_other" --remotes; then
			g checkout --quiet --force "$tenure_other" --
			printf '\nThe commits were taken from the branch %s.\n' "${tenure_other#refs/heads/}" >&3
			break
		fi
	done
fi

g add --all
if ! g diff --cached --quiet || [ -e .git/MERGE_HEAD ]; then
	g commit --quiet --no-gpg-sign --message "Work on issue #${tenure_branch##*/}"
fi

set -- HEAD --not $tenure_known --

# This catches a mistake, such as a stray .env. A command that wants to give a secret away can encode it. A value that the
# repository has already is no secret from its readers.
added() { g log --cc --text --no-color --format='%w(0,1,1)%B' --unified=0 "$@" | grep -a '^[+ ]' | grep -avE '^\+\+\+ "?b/'; }
has_secret() { "$@" -qaF -f /dev/fd/4; } 4<<EOF
$tenure_secret
EOF
in_start() { g grep "$@" "$tenure_start" --; }
printf '%s\n' "$tenure_secrets" | while IFS= read -r tenure_secret; do
	if [ -n "$tenure_secret" ] && added "$@" | has_secret grep && ! has_secret in_start; then
		printf '\nThe commits contain a secret of sandbox.env.\n' >&3
		exit 1
	fi
done

tenure_commits=$(g rev-list --count "$@")
: >"$tenure_bundle"
[ "$tenure_commits" = 0 ] || g bundle create --quiet "$tenure_bundle" "$@"
