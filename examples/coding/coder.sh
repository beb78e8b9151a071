#!/bin/sh
# A stand-in for a coding agent. It starts the work, asks one question, and finishes with the answer.
if [ -z "$JOB_ANSWER" ]; then
	echo "writing greeting.txt" >&2
	printf 'Hello, ' >greeting.txt
	echo "Whom should it greet?" >"$JOB_QUESTION_FILE"
else
	printf '%s!\n' "$JOB_ANSWER" >>greeting.txt
	cat greeting.txt
fi
