package egress

import (
	"fmt"
	"net/netip"
	"strings"
)

// javaOptions returns the variable that names the proxy to Java, which ignores HTTP_PROXY. Java prints it at each start,
// so nothing secret may be added.
//
// The options that env already has come last, and so they win. Java goes on connecting to localhost directly, which
// builds need for the servers that their tests start.
func javaOptions(proxy netip.AddrPort, env []string) string {
	const variable = "JAVA_TOOL_OPTIONS="

	own := ""
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, variable); ok {
			own = " " + value
		}
	}

	options := []string{
		fmt.Sprintf("-Dhttp.proxyHost=%s -Dhttp.proxyPort=%d", proxy.Addr(), proxy.Port()),
		fmt.Sprintf("-Dhttps.proxyHost=%s -Dhttps.proxyPort=%d", proxy.Addr(), proxy.Port()),
		"-Daether.connector.http.useSystemProperties=true",   // or Maven 3.9 ignores them
		"-Daether.transport.apache.useSystemProperties=true", // the same for later versions
	}

	return variable + strings.Join(options, " ") + own
}
