package badgerstore

import "github.com/segmentio/encoding/json"

// decoder has the Unmarshal of a projections.RowReader. It only ever sees sealed rows that this build wrote, so
// how it differs from the standard library on other input does not matter.
type decoder struct{}

func (decoder) Unmarshal(data []byte, row any) error { return json.Unmarshal(data, row) }
