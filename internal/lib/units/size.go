package units

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var sizePattern = lazy.Regexp(`^` + number + ` ?(?:([kmgt])(b|i|ib)?|b|bytes?)?$`)

// Size parses a number of bytes such as 512, 100KB, "1.5 GiB" or 2G, in either
// case. KB, MB, GB and TB are powers of 1000. KiB and Ki are powers of 1024, and
// so is a lone K, as in Docker and systemd.
func Size(s string) (int64, error) {
	parts := sizePattern.FindStringSubmatch(strings.ToLower(squeeze(s)))
	if parts == nil || parts[2] == "" && strings.Contains(parts[1], ".") {
		return 0, &ParseError{s, "size", "write a number and a unit, such as 100KB or 1.5GiB"}
	}
	base, unit := int64(1024), int64(1)
	if parts[3] == "b" {
		base = 1000
	}
	for range strings.Index(" kmgt", parts[2]) {
		unit *= base
	}
	size := scale(parts[1], unit)
	if !size.IsInt64() {
		return 0, &ParseError{s, "size", "write a smaller one"}
	}
	return size.Int64(), nil
}
