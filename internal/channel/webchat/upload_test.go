package webchat_test

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// hang announces a form of 200 MiB, and sends so many bytes of its first file. Nothing more comes until it is closed.
func (b browser) hang(id string, bytes int) io.Closer {
	here, there := net.Pipe()
	b.node.calls <- conn{there, b.from}
	b.node.rig.running.Go(func() { io.Copy(io.Discard, here) })
	b.node.rig.t.Cleanup(func() { here.Close() })
	fmt.Fprintf(here, "POST /chat/support/messages HTTP/1.1\r\nHost: chat.example\r\nAuthorization: Bearer %s\r\nIdempotency-Key: %s\r\n"+
		"Content-Type: %s\r\nContent-Length: %d\r\n\r\n", b.token, id, formType, 200<<20)
	form := formOf("hi", "a.jpg", strings.Repeat("x", bytes))
	here.Write(form[:len(form)-len("\r\n--the-boundary--\r\n")])
	synctest.Wait()
	return here
}

func TestWhatPrecedesAFileIsBounded(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b, long := r.boot().visit("192.0.2.1"), strings.Repeat("a", 20<<10)
		r.expect(b.upload("m", "hi", long, "x"), "413", "name of a file")
		r.expect(b.upload("m", "hi", "a.txt", "x", long, "x"), "413", "name of a file")
		// Soft line breaks decode to nothing, so a limit on the text would not see them.
		padded := "--the-boundary\r\nContent-Disposition: form-data; name=text\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n" +
			strings.Repeat("=\r\n", 100<<10) + "hi\r\n--the-boundary--\r\n"
		r.expect(b.sendForm("m", []byte(padded)), "413")
		r.expect(b.upload("m", strings.Repeat("😀", 8000), long[:1000], strings.Repeat("x", 1<<20)), "202")
	})
}

func TestAFormThatEndsEarlyIsABadRequest(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b, form := r.boot().visit("192.0.2.1"), string(formOf("hi", "a.txt", "first", "b.txt", "second"))
		for _, before := range []string{"a.txt", "rst", "Content-Type", "b.txt", "cond", "--\r\n"} {
			r.expect(b.sendForm("m", []byte(form[:strings.LastIndex(form, before)])), "400")
		}
		if mail := r.stored(); len(mail) > 0 {
			t.Errorf("stored %+v", mail)
		}
	})
}

func TestFormsThatDoNotArriveTakeNoRoom(t *testing.T) {
	withRig(t, "limits: {day: 2, files: 1MiB}", func(r *rig) {
		n, photo := r.boot(), strings.Repeat("x", 500<<10)
		var forms []io.Closer
		for i := range 20 {
			forms = append(forms, n.visit(fmt.Sprint("198.51.100.", i)).hang("m", 100<<10))
		}
		r.expect(n.visit("192.0.2.1").upload("m", "while they hang", "a.jpg", photo), "202")
		for _, form := range forms {
			form.Close()
		}
		synctest.Wait()
		r.expect(n.visit("192.0.2.2").upload("m", "after they have left", "a.jpg", photo), "202")
	})
}

func TestOnlyStoredFilesCount(t *testing.T) {
	withRig(t, "limits: {files: 1MiB}", func(r *rig) {
		r.room = 1
		b, photo := r.boot().visit("192.0.2.1"), strings.Repeat("x", 600<<10)
		r.expect(b.upload("m", "", "a.jpg", photo), "413", "right now")
		r.room = 1 << 30
		r.advance(time.Minute)
		r.expect(b.upload("m", "", "a.jpg", strings.Repeat("x", attach.MaxBytes+1)), "413", "20 MiB")

		form := formOf("", "a.jpg", photo, "b.jpg", "is cut off")
		r.expect(b.sendForm("m", form[:len(form)-25]), "400")
		r.expect(b.upload("n", "", "a.jpg", photo), "429", "more files today") // the first file of that form was stored
	})
}

func TestAMessageWithFilesCountsOnce(t *testing.T) {
	withRig(t, "limits: {visitor: 2}", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		r.expect(b.upload("m1", "", "a", "1", "b", "2", "c", "3"), "202")
		r.expect(b.upload("m2", "", "a", "1", "b", "2"), "202")
		r.expect(b.upload("m3", "", "a", ""), "429", "more messages today")
	})
}

func TestOneAddressGetsAShareOfTheUploads(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		first := n.visit("192.0.2.1").hang("m", 1)
		n.visit("192.0.2.1").hang("m", 1)
		r.expect(n.visit("192.0.2.1").upload("m", "", "a.jpg", "x"), "503")
		r.expect(n.visit("192.0.2.2").upload("m", "", "a.jpg", "x"), "202")
		first.Close()
		synctest.Wait()
		r.expect(n.visit("192.0.2.1").upload("m", "", "a.jpg", "x"), "202")
	})
}

// The memory is the node's, so a seat's small share for anonymous visitors does not keep their files out.
func TestFilesInMemoryAreBounded(t *testing.T) {
	withRig(t, "require_sign_in: false}, allowance: {anonymous: 10%", func(r *rig) {
		n, film := r.boot(), strings.Repeat("x", attach.MaxBytes)
		var form io.Closer
		for i := range 5 {
			form = n.visit(fmt.Sprint("198.51.100.", i)).hang("m", attach.MaxBytes)
		}
		b := n.visit("192.0.2.1")
		r.expect(b.upload("film", "", "a.mov", film), "503")
		r.expect(b.upload("photo", "", "a.jpg", film[:5<<20]), "202")
		r.expect(n.user("support", "192.0.2.2", "42").upload("film", "", "a.mov", film), "202")
		form.Close()
		synctest.Wait()
		r.expect(b.upload("film", "", "a.mov", film), "202")
	})
}

func TestTheNameOfARefusedFileIsNotLogged(t *testing.T) {
	for _, why := range []string{attach.TooLarge, attach.TooMany, attach.OverAllowance, attach.NoRoom} {
		var mail events.Mail
		attach.LeaveOut(&mail, "kim-rash.jpg", "image/jpeg", 1, why)
		if got := webchat.LoggedReason(mail); !strings.Contains(got, why) || strings.Contains(got, "kim") {
			t.Errorf("logged %s", got)
		}
	}
	if got := webchat.LoggedFormReason(fmt.Errorf("%w: malformed header: filename=kim-rash.jpg", bodylimit.ErrBrokenForm)); strings.Contains(got, "kim") {
		t.Errorf("logged %s", got)
	}
}

func TestOnlyAMultipartBodyWithABoundaryIsAForm(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		r.expect(b.upload("form", "without a file"), "202")
		r.expect(b.say("json", "hi", "Content-Type", "application/json; boundary=b"), "202")
		r.expect(b.say("no-boundary", "hi", "Content-Type", "multipart/form-data"), "202")
	})
}

func TestAFileThatIsTooLargeIsNotReadToItsEnd(t *testing.T) {
	if size, err := webchat.BufferFile(strings.NewReader(strings.Repeat("x", attach.MaxBytes+1<<20))); err != nil || size >= attach.MaxBytes+1<<20 {
		t.Errorf("read %d bytes: %v", size, err)
	}
}

func TestAnUploadOutlastsOtherRequestsOfItsAddress(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		upload := b.hang("m", 1).(net.Conn)
		r.advance(time.Second)
		for range 300 { // more than the listener's share of one address
			here, there := net.Pipe()
			defer here.Close()
			b.node.calls <- conn{there, b.from}
			fmt.Fprint(here, "POST /hooks/none HTTP/1.1\r\nHost: chat.example\r\nContent-Length: 9\r\n\r\n")
			synctest.Wait()
		}
		if _, err := upload.Write([]byte("x")); err != nil {
			r.t.Errorf("the upload cannot go on: %v", err)
		}
	})
}
