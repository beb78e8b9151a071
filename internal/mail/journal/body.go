package journal

import (
	"sync"

	"github.com/klauspost/compress/zstd"
)

// MaxBody is the size of the longest answer that is kept, in bytes as the provider sent it.
const MaxBody = 32 << 20

// A stream repeats its framing for each token, so a long answer fits a message of the broker only if it is compressed.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		z, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(1<<20)) // the options are valid
		return z
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		z, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(MaxBody)) // likewise
		return z
	})
)

// Pack returns a provider's answer as the Body of its step.
func Pack(answer []byte) []byte { return encoder().EncodeAll(answer, nil) }

// Unpack reverses Pack.
func Unpack(body []byte) ([]byte, error) { return decoder().DecodeAll(body, nil) }
