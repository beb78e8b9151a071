package upgrade_test

import (
	"strings"
	"syscall"
	"testing"
)

// The release keeps all customers in one memory. This build has all of that, but shows each customer only her own turns.
func TestCustomersOfASharedMemoryAreKeptApart(t *testing.T) {
	eachUpgrade(t, []build{seventh}, func(t *testing.T, release build) {
		s := newSite(t, "roles:\n  - {handle: ada, kind: human}\n  - {handle: desk, runner: {exec: [sh, desk.sh]}}\n")
		s.write("desk.sh", `read -r turn
case $turn in
*'"text":"which code"'* | *'"job_finished"'*) reply=$(echo "$turn" | grep -o 'code-[a-z]*' | sort -u | xargs) ;;
*'"text":"ask for my code"'*) echo '{"type":"call","id":"1","tool":"ask","args":{"to":"ada","question":"May I?"}}' && read -r _ ;;
esac
echo '{"type":"done","reply":"knows: '"$reply"'."}'
`)
		writers := map[string]string{"ann": "--from chat:ann", "ben": "--from chat:ben --conversation lobby", "cy": "--conversation lobby"}

		n := s.node("n").start(release).ready()
		for name, flags := range writers {
			n.do("send desk --wait " + flags + ` --data '{"text":"my code is code-` + name + `"}'`)
		}
		const open = `send desk --id open --from chat:ann --wait --data '{"text":"ask for my code"}'`
		job := jobID.FindString(n.do(open))
		n.stop(syscall.SIGTERM).start(current).ready()

		n.do("job answer " + job + " Yes")
		n.do(open+" --follow", "knows: code-ann.")

		const question = ` --wait --data '{"text":"which code"}'`
		for name, flags := range writers {
			n.do("send desk "+flags+question, "knows: code-"+name+".")
		}
		n.do("send desk --from chat:dan --conversation lobby"+question, "knows: .")
		n.do("send desk"+question, "knows: code-ann code-ben code-cy.")

		if rows := n.do("memory ls desk --kind episode -o json"); strings.Count(rows, "my code is") < len(writers) {
			t.Errorf("operators see only %s", rows)
		}
	})
}
