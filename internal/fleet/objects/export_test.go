package objects

var (
	ParseCredentials = parseCredentials
	Client           = S3.client
)
