package answer

// An Assembler puts together one streamed answer that another client has asked for, as a proxy sees it.
type Assembler interface {
	// Add takes the data of an event, and reports whether that was the last. It skips an event that it cannot read.
	Add(data []byte) (last bool)
	// Body returns what the endpoint would have sent without streaming, except that the input of Anthropic's calls stays in
	// their member partial_json. If the answer's end has not come, it returns what has, and false.
	Body() (body []byte, complete bool)
}

// NewAssembler returns an Assembler for a protocol that package llm speaks. That package sets it when it is imported,
// because a name that it exported would have to be kept for good.
var NewAssembler func(api string) Assembler
