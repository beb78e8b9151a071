package subprocess_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestProgramReachesOnlyWhatIsServed(t *testing.T) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	t.Run("ended at once", func(t *testing.T) { reachAndEnd(t, subprocess.Farewell{}) })
	t.Run("outstays a polite farewell", func(t *testing.T) { reachAndEnd(t, subprocess.Farewell{Polite: true}) })
}

func reachAndEnd(t *testing.T, how subprocess.Farewell) {
	t.Helper()
	outside, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer outside.Close()
	started, stoppedInTime := make(chan *subprocess.Child, 1), false
	network := &subprocess.Network{Listen: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:1080")}, Serve: func(stop <-chan struct{}, inside []net.Listener) {
		go func() {
			if conn, err := inside[0].Accept(); err == nil {
				io.WriteString(conn, "served\n")
				conn.Close()
			}
		}()
		<-stop
		c := <-started
		late := c.Hushed()
		if how.Polite { // it may use its network until its time is up
			late = c.Gone
		}
		select {
		case <-late:
		default:
			stoppedInTime = true
		}
	}}
	script := fmt.Sprintf(`: </dev/tcp/127.0.0.1/%d && echo reached; cat </dev/tcp/127.0.0.1/1080; sleep 600`, outside.Addr().(*net.TCPAddr).Port)
	mark := subprocess.Mark{DataDir: strings.ReplaceAll(t.TempDir(), "/", "-"), Incarnation: "n:1"}
	c, err := subprocess.Program{Command: []string{"bash", "-c", script}, Confined: &subprocess.Confinement{}, Network: network, Of: "seat", Mark: mark}.Start()
	if err != nil {
		t.Fatal(err)
	}
	started <- c
	if said := strings.TrimSpace(string(<-c.Lines)); said != "served" {
		t.Errorf("the program says %q", said)
	}
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.End(impatient, how); err != nil || !stoppedInTime {
		t.Errorf("it ended with %v; it lost its network in time: %t", err, stoppedInTime)
	}
}

func TestANetworkWithoutItsListenersIsNotServed(t *testing.T) {
	files, stop, err := subprocess.StartNetwork(&subprocess.Network{
		Listen: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:1080")},
		Serve:  func(_ <-chan struct{}, got []net.Listener) { t.Errorf("it is served with %d listeners", len(got)) },
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		f.Close()
	}
	stop()
}

func TestNetworkNeedsConfinement(t *testing.T) {
	p := subprocess.Program{Command: []string{"true"}, Network: &subprocess.Network{}}
	_, err := p.Start()
	for _, err := range []error{err, p.Check()} {
		if !strings.Contains(fmt.Sprint(err), "only a confined program") {
			t.Errorf("got %v", err)
		}
	}
}

func TestSocketsAreHiddenExceptInOwnFolders(t *testing.T) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for own, want := range map[string]bool{dir: false, t.TempDir(): true} {
		// As the program's path, the folder is shown although it is a temporary one. Elsewhere, other tests' programs would meet the socket.
		_, args, err := subprocess.WrapIn(subprocess.Confinement{Own: []string{own}}, dir, []string{"true"}, nil, &subprocess.Network{})
		if err != nil || slices.Contains(args, l.Addr().String()) != want {
			t.Errorf("beside %s it is run with %q, %v", own, args, err)
		}
	}
}
