package cli

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/events/mailid"
)

func TestSendPrintsOnlyAResultThatIsItsOwn(t *testing.T) {
	t.Parallel()
	const result = `{"data":{"sendMessage":{"id":"7","mailSequence":"1"},"completion":{"handle":"dev","outcome":"done","reply":"private"}}}`
	const schedule = "a schedule's run, whose conversation the command does not know"
	codes := map[int]string{409: "REFUSED", 404: "NOT_FOUND", 503: "UNAVAILABLE"}

	for name, c := range map[string]struct {
		checks []int // the statuses of the node's answers; the last one stays
		exit   int
	}{
		"its own":              {[]int{404, 200}, 0},
		"after a failed check": {[]int{404, 503, 200}, 0},
		"another's at once":    {[]int{409, 200}, 1},
		"another's in the end": {[]int{404, 409}, 1},
		schedule:               {[]int{409}, 0},
		"never confirmed":      {[]int{404}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			line := "send dev --text hi"
			if name == schedule {
				line = "schedule run dev daily"
			}

			var asked atomic.Int64
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				if r.Method != http.MethodGet {
					fmt.Fprint(w, result)
					return
				}

				status := c.checks[min(int(asked.Add(1)), len(c.checks))-1]
				w.WriteHeader(status)
				message := "the seat has not completed this mail"
				if status == http.StatusConflict {
					message = mailid.InUse
				}
				fmt.Fprintf(w, `{"errors":[{"message":%q,"extensions":{"code":%q}}]}`, message, codes[status])
			}))
			defer node.Close()

			var out bytes.Buffer
			code := program().run(t.Context(), words(line+" --id 7 --wait --addr "+node.URL), strings.NewReader(""), &out, &out)
			if code != c.exit || strings.Contains(out.String(), "private") != (c.exit == 0) {
				t.Errorf("exit %d, want %d: %s", code, c.exit, &out)
			}
		})
	}
}
