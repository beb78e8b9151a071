package fleettest_test

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestEndedThroughSignals proves that a signal to the thread that waits is taken neither
// for a process that runs nor for one that has ended.
func TestEndedThroughSignals(t *testing.T) {
	process := exec.Command("sleep", "600")
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() })
	t.Cleanup(func() { _ = process.Process.Kill() })
	pidfd, err := unix.PidfdOpen(process.Process.Pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(pidfd)

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	waiting := unix.Gettid()
	interrupt := func(times int) {
		for range times {
			<-time.After(time.Millisecond)
			_ = unix.Tgkill(os.Getpid(), waiting, unix.SIGURG)
		}
	}
	go interrupt(50)
	if fleettest.Ended(t, pidfd, 100*time.Millisecond) {
		t.Error("a process that runs is said to have ended")
	}
	go func() {
		interrupt(50)
		_ = process.Process.Kill()
	}()
	if !fleettest.Ended(t, pidfd, time.Minute) {
		t.Error("a process that was killed is said to run")
	}
}
