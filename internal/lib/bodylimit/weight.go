package bodylimit

// Weights of a request, in bytes.
const (
	Light     = 256 << 10 // what every request may have: about 4,000 values
	MaxWeight = 64 << 20  // any one mail fits
)

// Bytes that encoding/json allocates for an any, rounded up. A map takes its first eight slots at once.
const (
	weightOfValue = 64
	weightOfMap   = 336
)

// Weight estimates the memory that the values of a JSON text take once decoded, apart from the text of strings. That
// can be seventy times the size of the text, so it is measured first, without allocating.
func Weight(text []byte) (bytes int) {
	quoted := false
	var last byte // outside strings, and not a blank
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
			if c == '\\' {
				i++
			}
			continue
		case c <= ' ':
			continue
		case c == '[', c == '{', c == ',', c == ':':
			bytes += weightOfValue
		}
		if last == '{' && c != '}' {
			bytes += weightOfMap
		}
		last = c
	}
	return bytes
}
