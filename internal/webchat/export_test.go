package webchat

var (
	ClientAddress = clientAddress
	Script        = script
)
