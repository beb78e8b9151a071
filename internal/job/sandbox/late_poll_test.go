package sandbox_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestAPollThatHasWaitedInTheSocketAdmitsNothing(t *testing.T) {
	// The command first outlasts the admission of its start.
	n, ref := askingWithin(t, `sleep 1; : >lapsed; until [ -e go ]; do sleep 0.05; done; ask --max-time 0.3; : >refused; ask`, 1000)
	work := filepath.Join(n.Dir, ref.ID, "work")
	written := func(name string) func() bool {
		return func() bool {
			_, err := os.Stat(filepath.Join(work, name))
			return err == nil
		}
	}
	eventually(t, "the end of the first admission", written("lapsed"))

	t.Chdir(filepath.Join(n.Dir, ref.ID, "control")) // the whole path is too long for a socket
	conn, err := net.Dial("unix", "keeper.sock")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	fmt.Fprintf(conn, `{"ttl":%d,"sent":%q}`, time.Hour, time.Now().Add(-2*time.Minute).Format(time.RFC3339))
	if err := json.NewDecoder(conn).Decode(new(any)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(work, "go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}

	eventually(t, "the end of the first request", written("refused"))
	if s := pollUntil(t, n, ref, ended); s.Stdout != "000 200 " {
		t.Errorf("got %q", s.Stdout)
	}
}
