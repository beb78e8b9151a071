package graph_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph"
)

const pauseAda = `mutation { pauseSeat(handle: "ada", reason: "r")` + outcome + ` }`

// TestCallerWhoLeft: a command that lay in the connection while this process stood still
// is not carried out when its caller has closed it; one whose caller waits is.
func TestCallerWhoLeft(t *testing.T) {
	for name, leaves := range map[string]bool{"waits": false, "left": true} {
		t.Run(name, func(t *testing.T) {
			w := acme(t)
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			conn, err := net.Dial("tcp", l.Addr().String()) // the kernel accepts it
			if err != nil {
				t.Fatal(err)
			}
			asked := request(pauseAda, nil)
			asked.Host = l.Addr().String()
			if err := asked.Write(conn); err != nil {
				t.Fatal(err)
			}
			if leaves {
				conn.Close()
			}
			h, served := graph.New(w.deps(t)), make(chan struct{})
			ctx, stop := context.WithCancel(t.Context())
			done := make(chan error, 1)
			go func() {
				done <- graph.Serve(ctx, l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					defer close(served)
					h.ServeHTTP(w, r)
				}), slog.New(w.logged))
			}()
			<-served
			if carriedOut := len(w.ops) == 1; carriedOut == leaves {
				t.Errorf("carried out: %v", w.ops)
			}
			conn.Close()
			stop()
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
	}
}

// deadlines is an operator that notes how long it is given.
type deadlines struct {
	graph.Operator
	given time.Duration
}

func (d *deadlines) Operate(ctx context.Context, _ operation.Act, _ operation.Operation) (graph.Done, error) {
	deadline, _ := ctx.Deadline()
	d.given = time.Until(deadline)
	return graph.Done{}, nil
}

// TestPatience: a command has as long as its caller waits, and no longer than others.
func TestPatience(t *testing.T) {
	for said, most := range map[string]time.Duration{
		"": 45 * time.Second, "4.5s": 4500 * time.Millisecond, "24h": 45 * time.Second, "0s": 0, "-1s": 0, "soon": 0,
	} {
		deps, given := acme(t).deps(t), &deadlines{}
		deps.Operator = given
		r := request(pauseAda, nil)
		if said != "" {
			r.Header.Set("Tenure-Timeout", said)
		}
		switch got := post(graph.New(deps), r); {
		case most == 0 && got.code() != "BAD_REQUEST":
			t.Errorf("%q: got %s", said, got.Raw)
		case given.given > most || most > 0 && given.given == 0:
			t.Errorf("%q: it has %v, want at most %v", said, given.given, most)
		}
	}
}
