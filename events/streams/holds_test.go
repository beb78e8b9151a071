package streams_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events/streams"
)

func TestEveryStreamSaysWhatItHolds(t *testing.T) {
	for _, name := range streams.All() {
		if streams.Of(name).Holds == "" {
			t.Errorf("%s has no Holds, which messages print beside its name", name)
		}
	}
}
