#!/bin/sh
# A stand-in for a support agent, which wants to refund 900 EUR whatever the mail says.
read -r turn
case $turn in
*'"type":"job_finished"'*)
	outcome=${turn#*'"outcome":"'}
	echo '{"type":"done","reply":"refund '"${outcome%%'"'*}"'"}'
	;;
*)
	echo '{"type":"call","id":"1","tool":"shop__refund","args":{"eur":900,"order":"A-17"}}'
	read -r _ # approval required: job-…
	echo '{"type":"done","reply":{"order":"A-17"}}' # comes back as resume.state
	;;
esac
