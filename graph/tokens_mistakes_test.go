package graph_test

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const mistypedToken = "Zq3/x9+Lk2Vb7Hs0Wm4Tn8Yc"

func TestMistypedTokensAreRefused(t *testing.T) {
	for _, line := range []string{
		"web:@:send", "web:@,send", "web:@;Read", "web:@|decide", "web:@=operate", "web:@:admin", "web,@,send", "@:send",
		"web:@(send)", "web:@:role=send", "web:@,send,", "web:@:send:seats=desk", "web:@,send,seats=a,b", `web:"@":"send"`,
		`web:"@" send`, "web:'@'", "web:“@” send", "web:<@> send", `"web:@" send`, `"@"`, `web="@" send`,
		"web:@-send", "web:@/read", "web:send:@",
	} {
		_, err := graph.ParseTokens("tokens", strings.Replace(line, "@", mistypedToken, 1))
		if err == nil || !strings.Contains(err.Error(), "write NAME:TOKEN ROLE") || strings.Contains(err.Error(), mistypedToken[:6]) {
			t.Errorf("%s: got %v", line, err)
		}
	}
}

func TestDoubtfulTokensAreWarnedOf(t *testing.T) {
	c, err := company.Parse("", []byte("company: {name: Acme}\nroles: [{handle: desk, runner: {echo: {}}}, {handle: ada, kind: human}]"))
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"web=@ send":            "no colon",
		"web:@, send":           "punctuation",
		`web:"@!" send`:         "punctuation",
		"web:@ send seats=dsek": `no seat "dsek"; write desk`,
		"web:@ read seats=ada":  `no seat "ada"`,
		"adda:@ decide":         "write ada",
		"desk:@ decide":         "no human role",

		"ada:@ decide seats=desk": "",
		"web:@:read operate":      "",
		"web:@read admin":         "",
		"@== admin":               "",
	} {
		tokens, err := graph.ParseTokens("tokens", "# who\n"+strings.Replace(line, "@", mistypedToken, 1))
		if err != nil {
			t.Errorf("%s: %v", line, err)
			continue
		}
		warnings := tokens.Warnings(c)
		got := warnings.Error()
		if !strings.Contains(got, want) || (want == "") != (got == "") || strings.Contains(got, mistypedToken[:6]) || got != "" && warnings[0].Line != 2 {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestWithoutACompanyNoNameIsDoubted(t *testing.T) {
	tokens, err := graph.ParseTokens("tokens", "ada:"+mistypedToken+" decide seats=desk")
	if err != nil {
		t.Fatal(err)
	}
	if warnings := tokens.Warnings(company.Company{}); len(warnings) > 0 {
		t.Error(warnings)
	}
}

func TestRandomTokensAreNotRefused(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 2000 {
		secret := make([]byte, 16+i%9)
		for j := range secret {
			secret[j] = byte('!' + random.IntN('~'-'!'+1))
		}
		for _, token := range []string{string(secret), `"` + string(secret) + `!"`, base64.StdEncoding.EncodeToString(secret) + "/read"} {
			if _, err := graph.ParseTokens("tokens", "web:"+token+" read"); err != nil {
				t.Fatalf("%s: %v", token, err)
			}
		}
	}
}
