package egress_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestLoopbackIsBypassedUnlessAListedHostNeedsTheProxy(t *testing.T) {
	const direct = "localhost,127.0.0.1,::1"

	for _, c := range []struct{ hosts, env, upper, lower string }{
		{"", "", direct, direct},
		{"a.example *.example notlocalhost 10.0.0.1 127.0.0.2:80", "", direct, direct},
		{"localhost:1024 127.0.0.1:3128", "", direct, direct},
		{"localhost:8080 localhost:1023", "", "", ""},
		{"LocalHost.", "", "", ""},
		{"127.0.0.1:80", "", "", ""},
		{"[::ffff:127.0.0.1]", "", "", ""},
		{"[::1]:8080", "", "", ""},
		{"app.localhost:8080", "", "", ""},
		{"*.localhost:8080", "", "", ""},
		{"", "NO_PROXY=", "", ""},
		{"", "NO_PROXY=a", "a", "a"},
		{"localhost", "no_proxy=a", "a", "a"},
		{"", "NO_PROXY=a no_proxy=b", "a", "b"},
	} {
		p, err := egress.New(strings.Fields(c.hosts), nil, nil)
		if err != nil {
			t.Fatal(err)
		}

		program := subprocess.Program{Env: strings.Fields(c.env)}
		p.BypassLoopback(&program)
		p.Connect(t.Context(), &program)

		env := (&exec.Cmd{Env: program.Env}).Environ()
		if !slices.Contains(env, "NO_PROXY="+c.upper) || !slices.Contains(env, "no_proxy="+c.lower) {
			t.Errorf("%+v: got %q", c, env)
		}
	}
}
