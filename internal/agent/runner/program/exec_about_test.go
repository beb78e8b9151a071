package program_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

func TestAProgramReportsItsVersion(t *testing.T) {
	const script = `echo $run'"type":"reset","about":"something else"}'
echo $run'"type":"reset","about":{"version":"v1"}}'
echo $run'"type":"done","about":{"version":"v2"}}'`

	for _, kind := range programKinds {
		r := scriptOfKind(t, kind, script, time.Minute)
		req := runnertest.Request()
		req.About = &runner.About{}

		if _, err := r.Run(t.Context(), req, &witness{t: t}); err != nil || req.About.Version() != "v1" || !r.Traits().Reports {
			t.Errorf("%s: got the version %q (%v), and the traits %+v", kind, req.About.Version(), err, r.Traits())
		}
	}
}
