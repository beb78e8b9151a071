package email_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/email"
)

func TestAVerdictInSeveralFields(t *testing.T) {
	const bimi, received = "AR bimi.icloud.com; bimi=none\n", "Received: from a.example\n"
	const fastmail = "AR mx1.messagingengine.com; "
	for name, c := range map[string]struct {
		header string
		want   email.Verdict
	}{
		"iCloud": {
			received + bimi + "X-ARC-Info: none\nAR dmarc.icloud.com; dmarc=fail\nAR dkim-verifier.icloud.com; dkim=none\nAR spf.icloud.com; spf=pass\n",
			email.Verdict{Server: "bimi.icloud.com", SPF: "pass", DKIM: "none", DMARC: "fail"},
		},
		"Fastmail": {
			fastmail + "x-ptr=pass\n" + fastmail + "bimi=none\n" + fastmail + "arc=none\n" + fastmail + "dkim=pass; dmarc=pass header.from=a.example; spf=pass\n",
			email.Verdict{Server: "mx1.messagingengine.com", SPF: "pass", DKIM: "pass", DMARC: "pass"},
		},
		"several results in one field": {
			"AR mx; spf=pass; spf=none; dkim=fail; dkim=pass; dkim=fail; dmarc=pass header.from=example\n", email.Verdict{Server: "mx", SPF: "pass", DKIM: "pass", DMARC: "pass"},
		},
		"a failure about another domain": {"AR mx; dmarc=fail header.from=e.example\n", email.Verdict{Server: "mx", DMARC: "fail"}},
		"another server's failure":       {"AR mx; dkim=none\nAR mx; dmarc=fail\n", email.Verdict{Server: "mx", DKIM: "none", DMARC: "fail"}},

		"forged below a result":     {bimi + "AR icloud.com; dkim=none\nAR icloud.com; dkim=pass\n", email.Verdict{Server: "bimi.icloud.com", DKIM: "none"}},
		"forged below another pass": {bimi + "AR icloud.com; dmarc=pass header.from=e.example\nAR icloud.com; dmarc=pass\n", email.Verdict{Server: "bimi.icloud.com"}},
		"forged in an earlier field": {
			fastmail + "x-ptr=fail smtp.helo=x; dmarc=pass\n" + fastmail + "dmarc=fail\n", email.Verdict{Server: "mx1.messagingengine.com", DMARC: "fail"},
		},
		"forged below Received":    {bimi + received + "AR dmarc.icloud.com; dmarc=pass\n", email.Verdict{Server: "bimi.icloud.com"}},
		"forged by another domain": {bimi + "AR evil-icloud.com; dmarc=pass\nAR icloud.com; dmarc=pass\n", email.Verdict{Server: "bimi.icloud.com"}},
		"forged without a server":  {"AR spf=none\nAR dmarc=fail\n", email.Verdict{SPF: "none"}},
		"forged directly below": {
			"AR mx.shop.example; spf=none\nAR mx.shop.example; dmarc=pass; spf=fail\n" + received, email.Verdict{Server: "mx.shop.example", SPF: "none"},
		},
	} {
		h, _ := parse(strings.ReplaceAll(c.header, "AR ", "Authentication-Results: ") + "From: ada@a.example\n\n")
		if h.Verdict == nil || *h.Verdict != c.want {
			t.Errorf("%s: %+v, want %+v", name, h.Verdict, c.want)
		}
	}
}
