package e2e_test

import (
	"regexp"
	"testing"
)

func TestDutyLs(t *testing.T) {
	t.Parallel()
	p := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", echoFile(t, 1))
	p.await(startLimit, "msg=duty_claimed .*duty=maintenance")
	for format, want := range map[string]string{
		"text":  `(?s)^DUTY +HOLDER +LAST PASS +RESULT\n.*integration-reconcile +- +- +idle\n.*maintenance +dev `,
		"jsonl": `^(.*\n){6}{"name":"maintenance","holder":"dev","epoch":"1","lastPass":(.*\n){6}$`, // twelve duties
	} {
		if out := p.must(nil, "duty", "ls", "-o", format); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("-o %s printed\n%s", format, out)
		}
	}
}
