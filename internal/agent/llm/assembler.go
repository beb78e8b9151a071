package llm

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
)

// maxProxiedCalls bounds the calls of a chat completion that a proxiedStream keeps. Other clients accept more than a Chat does.
const maxProxiedCalls = 1024

func init() { answer.NewAssembler = newProxiedStream }

// A proxiedStream implements answer.Assembler.
type proxiedStream struct{ stream assembler }

func newProxiedStream(api string) answer.Assembler {
	return proxiedStream{protocols[API(api)].assemble(func(string) {}, maxProxiedCalls)}
}

func (p proxiedStream) Add(data []byte) (last bool) {
	last, _ = p.stream.add(data)
	return last || string(data) == doneEvent
}

func (p proxiedStream) Body() (body []byte, complete bool) {
	o := p.stream.whole()
	complete = o != nil
	if !complete {
		o = p.stream.soFar()
	}

	body, _ = json.Marshal(o) // it was decoded from JSON

	return body, complete
}
