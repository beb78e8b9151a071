package cli

import (
	"strings"
	"testing"
	"time"
)

func TestSendText(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args        []string
		stdin, want string
	}{
		{[]string{"--text", `say "a<b"`}, "", `{"text":"say \"a<b\""}`},
		{[]string{"--text", "@file"}, "", `{"text":"@file"}`},
		{[]string{"--text", "-"}, "one\ntwo\r\n", `{"text":"one\ntwo"}`},
		{[]string{"--text", " "}, "", "is empty"},
		{[]string{"--text", "\xff"}, "", "not UTF-8"},
		{[]string{"--text", "a", "--data", "{}"}, "", "keep one"},
		{[]string{"--text", "-"}, "a" + strings.Repeat("\n", maxData) + "b", "is over"},
	} {
		cmd := (&cli{now: time.Now}).sendCommand()
		cmd.SetContext(t.Context())
		cmd.SetIn(strings.NewReader(c.stdin))
		if err := cmd.ParseFlags(c.args); err != nil {
			t.Fatal(err)
		}

		data, err := sendFlags{text: c.args[1]}.content(cmd)
		if err != nil {
			data = []byte(err.Error())
		}
		if !strings.Contains(string(data), c.want) {
			t.Errorf("%q: got %.100s, want %s", c.args, data, c.want)
		}
	}
}
