package openai

import "encoding/json"

// maxAssembledCalls bounds the calls of a chat completion that an Assembler keeps. Other clients accept more than a Chat does.
const maxAssembledCalls = 1024

// An Assembler puts together a streamed answer that another client has asked for, as a proxy sees one.
type Assembler struct{ stream assembler }

// NewAssembler returns an Assembler for one answer, or nil if the protocol is unknown.
func NewAssembler(api API) *Assembler {
	p, known := protocols[api]
	if !known {
		return nil
	}

	stream := p.assemble(func(string) {})
	if chat, is := stream.(*completionStream); is {
		chat.maxCalls = maxAssembledCalls
	}

	return &Assembler{stream}
}

// Add takes the data of an event, and reports whether that was the last. It skips an event that it cannot read.
func (a *Assembler) Add(data []byte) (last bool) {
	if string(data) == doneEvent {
		return true
	}

	last, _ = a.stream.add(data)

	return last
}

// Body returns what the endpoint would have sent without streaming, except that the input of Anthropic's calls stays in
// their member partial_json. If the answer's end has not come, it returns what has, and false.
func (a *Assembler) Body() (body []byte, complete bool) {
	o := a.stream.whole()
	complete = o != nil
	if !complete {
		o = a.stream.soFar()
	}

	body, _ = json.Marshal(o) // it was decoded from JSON

	return body, complete
}
