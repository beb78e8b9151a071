package bodylimit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

const (
	// maxBatch bounds the messages of a batch. MCP had batches only in its version of 2025-03-26.
	maxBatch = 16
	// weightOfByte stands for the copies that the SDK makes of a text. Its errors quote a text whole, and escape it again.
	weightOfByte = 16
)

// WeighRPC returns the weight of a JSON-RPC body in MCP's SDK, or why it must not get there. The SDK decodes all values
// several times, also those that no tool uses, and runs all calls of a batch at once.
func WeighRPC(body []byte) (weight int, _ error) {
	if Weight(body) > Light {
		return 0, errors.New("the request has too many JSON values; send fewer")
	}
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) {
		var batch []struct{}
		if json.Unmarshal(body, &batch) != nil || len(batch) > maxBatch {
			return 0, fmt.Errorf("a batch must be a list of at most %d messages; send each in a request of its own", maxBatch)
		}
	}
	return weightOfByte * len(body), nil
}
