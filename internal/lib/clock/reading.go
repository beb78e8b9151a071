package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

func reading(id int32) time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(id, &ts); err != nil {
		panic("clock: the kernel has no clock " + err.Error())
	}
	return time.Duration(ts.Nano())
}
