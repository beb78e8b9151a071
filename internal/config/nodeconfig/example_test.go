package nodeconfig_test

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// Flags win over the environment, which wins over the node file. Each value
// remembers where it came from.
func Example() {
	c, sources, err := nodeconfig.Load("", []string{"TENURE_NODE__ID=node-1"}, map[string]string{"coordination-lease-ttl-seconds": "20"})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(c.Node.ID, sources["node.id"])
	fmt.Println(c.TTL(), sources["coordination.lease_ttl_seconds"])
	fmt.Println(c.API.Listen, sources["api.listen"])
	// Output:
	// node-1 environment TENURE_NODE__ID
	// 20s flag --coordination-lease-ttl-seconds
	// 127.0.0.1:8420 default
}
