#!/bin/sh
# usage: on-branch.sh COMMAND [ARGUMENT]...
#
# Runs a sandbox's command in a clone of $REPOSITORY, and pushes its work to the branch JOB/LAUNCH.
# Each launch has its own branch, so one that was given up as lost cannot overwrite another's work.
set -eu

if [ ! -d .git ]; then
	git clone --quiet -- "$REPOSITORY" . </dev/null
	if [ -n "${JOB_RESEEDED-}" ]; then # the previous launch's sandbox is gone
		# A launch that was lost may have pushed nothing.
		newest=$(git for-each-ref --count=1 --sort=-version:refname --format='%(refname)' "refs/remotes/origin/$JOB_ID")
		if [ -n "$newest" ]; then
			git checkout --quiet --detach "$newest"
		else
			echo "found no branch of an earlier launch, so this one starts anew"
		fi
	fi
	git config user.name "$JOB_SEAT"
	git config user.email "$JOB_SEAT@tenure.invalid"
fi

status=0
"$@" || status=$?

branch=$JOB_ID/$JOB_LAUNCH
git add --all
git commit --quiet --allow-empty --message "Work of $branch"
git push --quiet origin "HEAD:refs/heads/$branch"
echo "pushed $branch"
exit $status
