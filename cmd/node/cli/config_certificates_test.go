package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/certs/certstest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestConfigCheckWarnsOfCertificates(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(file string, issuer *certstest.Cert, days int) *certstest.Cert {
		c := certstest.New(t, file, issuer, time.Now().AddDate(0, 0, days))
		certstest.Write(t, file, c)

		return c
	}

	ca := write("ca.pem", nil, 900)
	write("good.pem", ca, 31)
	soon := write("soon.pem", ca, 29).NotAfter.Format(time.DateOnly)
	past := write("past.pem", ca, -1).NotAfter.Format(time.DateOnly)
	write("of-past.pem", write("past-ca.pem", nil, -1), 900)
	write("of-soon.pem", write("soon-ca.pem", nil, 29), 900)
	write("future.pem", ca, 5000)

	pair := func(section, file string) string {
		return " --" + section + "-tls-cert " + file + " --" + section + "-tls-key " + file
	}
	server := func(cert, ca string) string {
		return "--node-id n1 --coordination-type embedded-kv --stream-replicas 3 --stream-cluster-name acme --stream-cluster-listen 127.0.0.1:6222" +
			" --stream-cluster-routes nats://n:s@a:6222,nats://n:s@b:6222,nats://n:s@c:6222 --stream-tls-ca " + ca + pair("stream", cert)
	}

	for _, tc := range []struct {
		args, want string // without want, nothing advises a renewal
		code       int
	}{
		{server("good.pem", "ca.pem"), "", exitcode.Fine},
		{server("soon.pem", "ca.pem") + pair("api", "./soon.pem"), "warning: stream.tls.cert: soon.pem expires on " + soon, exitcode.Fine},
		{server("of-soon.pem", "soon-ca.pem"), "warning: stream.tls.ca: soon-ca.pem expires on " + soon, exitcode.Fine},
		{pair("api", "past.pem"), "warning: api.tls.cert: past.pem expired on " + past, exitcode.Fine},
		{pair("api", "past.pem") + " --node-roles seats", "", exitcode.Fine},
		{pair("hooks", "soon.pem") + " --hooks-listen 127.0.0.1:8421", "warning: hooks.tls.cert: soon.pem expires on " + soon, exitcode.Fine},
		{server("past.pem", "ca.pem"), "stream.tls.cert: past.pem expired on " + past, exitcode.BadConfig},
		{server("of-past.pem", "past-ca.pem"), "stream.tls.ca: past-ca.pem expired on " + past, exitcode.BadConfig},
		{server("future.pem", "ca.pem"), "", exitcode.BadConfig},
	} {
		out, code, err := runConfig(t, strings.Fields("check "+tc.args)...)
		if err != nil {
			out = err.Error()
		}

		times := min(1, len(tc.want))
		if code != tc.code || !strings.Contains(out, tc.want) || strings.Count(out, "`tenure init DIR --renew`") != times {
			t.Errorf("%s: got %d %q, want %d %q", tc.args, code, out, tc.code, tc.want)
		}
	}
}
