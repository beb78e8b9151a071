#!/bin/sh
# agent.sh BEHAVIOUR DIR: an agent that writes the id of each mail that it works on to DIR/SEAT.
# When a job resumes it, it writes the seat, the id of the first mail and the job's outcome to DIR/resumed.
read -r turn
seat=${turn#*\"seat\":\"}
seat=${seat%%\"*}
id=${turn#*\"events\":\[\{\"id\":\"}
id=${id%%\"*}

call() {
	printf '{"type":"call","id":"%s","tool":"%s","args":%s}\n' "$1" "$1" "$2"
	read -r result
	case $result in *'"ok":true'*) ;; *) echo "$result" >&2 && exit 1 ;; esac
}

case $id in job-*.finished)
	state=${turn#*\"resume\":\{\"state\":\"}
	outcome=${turn#*\"outcome\":\"}
	echo "$seat ${state%%\"*} ${outcome%%\"*}" >>"$2/resumed"
	echo '{"type":"done","reply":"ok"}'
	exit
	;;
esac

case $1 in
order) # the call fails, because it waits for an approval
	(call shop__order "{\"for\":\"$id\"}") 2>/dev/null
	;;
ask)
	call ask '{"to":"ada","question":"Which size?"}'
	;;
build)
	call run_sandbox "{\"brief\":\"$id\"}"
	;;
pay)
	call charge '{"usd":1}'
	;;
relay)
	call send '{"to":"sink"}'
	;;
keep)
	call remember '{"text":"the ferry leaves at noon"}'
	;;
repeat) # goes by the text of the mail in place of its id
	id=${turn#*\"events\":*\"text\":\"}
	id=${id%%\"*}
	;;
read)
	path=${turn#*\"attachments\":*\"path\":\"}
	cp "${path%%\"*}" "$2/read-$id"
	;;
cut) # acts, and then waits to be killed on its first attempt
	call send '{"to":"sink"}'
	(call shop__order '{}') # a repeat is refused, or answered from the record
	printf '%s\n' "$turn" >>"$2/turns"
	case $turn in *'"attempt":1,'*) read -r _; exit 1 ;; esac
	;;
esac
echo "$id" >>"$2/$seat"
printf '{"type":"done","reply":"%s"}\n' "$id"
