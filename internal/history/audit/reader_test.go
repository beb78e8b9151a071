package audit_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/audit"
)

func TestLongLineIsRefusedBeforeItsEnd(t *testing.T) {
	header := lines(ordinary().export())[0]
	for _, before := range [][]byte{nil, []byte("\n"), header} {
		file := bytes.NewReader(slices.Concat(before, make([]byte, 2*audit.MaxLine)))
		in, err := audit.NewReader(file)
		if err == nil {
			_, err = in.Next()
		}
		if !errors.As(err, new(*audit.LineError)) || file.Len() < audit.MaxLine/2 {
			t.Errorf("after %.20q: got %v, with %d bytes left", before, err, file.Len())
		}
	}
}

func TestRestOfLongLineIsNoLine(t *testing.T) {
	file := lines(ordinary().export())
	long := bytes.Repeat([]byte("a"), audit.MaxLine+1<<20)
	wantRules(t, checked(t, slices.Concat(file[0], long, []byte("\n"), bytes.Join(file[1:], nil))), "line@2")
}
