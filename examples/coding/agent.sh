#!/bin/sh
# A stand-in for the seat's agent. It hands one task to the sandbox, and reports the outcome.
read -r turn
case $turn in
*'"type":"job_finished"'*)
	outcome=${turn#*'"outcome":"'}
	echo '{"type":"done","reply":"'"${outcome%%'"'*}"'"}'
	;;
*)
	echo '{"type":"call","id":"1","tool":"run_sandbox","args":{"brief":"Add a greeting."}}'
	read -r _
	echo '{"type":"done","reply":null}'
	;;
esac
