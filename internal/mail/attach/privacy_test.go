package attach_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// Channels log these errors, and the node log outlives an erasure.
func TestErrorsNameNoFile(t *testing.T) {
	s := newStore(t)
	if err := s.Blobs.Broker.(io.Closer).Close(); err != nil {
		t.Fatal(err)
	}
	for step, file := range map[string]io.Reader{"read": iotest.ErrReader(io.ErrUnexpectedEOF), "store": strings.NewReader("x")} {
		err := s.Add(t.Context(), new(newMail("m")), "kim-rash.jpg", "", file)
		if err == nil || !strings.HasPrefix(err.Error(), step) || strings.Contains(err.Error(), "kim") {
			t.Errorf("%s: got %v", step, err)
		}
	}
}

func TestALinkInANameIsRemovedAndScreened(t *testing.T) {
	s := newStore(t)
	mail := newMail("m")
	name := string(links.New("ada")) + ".pdf"
	var screened []string
	var failure error
	s.Screen = func(_ context.Context, data []byte) ([]byte, error) {
		screened = append(screened, string(data))
		if string(data) == name {
			return nil, failure
		}
		return data, nil
	}
	if err := s.Add(t.Context(), &mail, name, "", strings.NewReader("x")); err != nil || !slices.Contains(screened, name) {
		t.Fatalf("screened %q: %v", screened, err)
	}
	attach.LeaveOut(&mail, name, "", 1, attach.TooLarge)
	for _, a := range mail.Attachments {
		if a.Name != links.Removed+".pdf" {
			t.Errorf("the name is %q", a.Name)
		}
	}
	failure = errors.New("not revoked")
	if err := s.Add(t.Context(), &mail, name, "", strings.NewReader("x")); !errors.Is(err, failure) {
		t.Errorf("got %v", err)
	}
}
