package archtest_test

import (
	"fmt"
	"strings"
)

// beyondClient is what the event log's client does without. Of nats-server it may use server/archive, the format of a
// snapshot, which imports nothing else of that module.
const beyondClient paths = module + "/internal/broker/server " + module + "/internal/broker/bus github.com/nats-io/nats-server/v2/server"

// checkLogClient: package broker, which nearly everything imports, links neither a server nor the bus, directly or not.
func checkLogClient(whole tree) (violations []string) {
	reached := map[string]bool{"internal/broker": true}
	for known := 0; known < len(reached); {
		known = len(reached)
		violations = eachFile(whole, func(file goFile) (found []string) {
			if file.test || !reached[file.dir()] {
				return nil
			}

			for imported, spec := range file.imports() {
				if beyondClient.has(imported) {
					found = append(found, fmt.Sprintf("%s: package broker may not link %s: take what it needs as an interface", file.at(spec), imported))
				} else {
					reached[strings.TrimPrefix(imported, module+"/")] = true
				}
			}

			return found
		})
	}

	return violations
}
