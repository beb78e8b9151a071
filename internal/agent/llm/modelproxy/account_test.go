package modelproxy_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAStalePollShortensNoAdmission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := 0
		p := proxyTo(t, chat, uncapped, func(*http.Request) (int, io.Reader) {
			sent++
			return 200, strings.NewReader("{" + chatUsage + "}")
		})
		p.AdmitFor(time.Minute)
		p.AdmitFor(-time.Second)

		for _, when := range []string{"during", "after"} {
			<-time.After(45 * time.Second)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			post(ctx, p, chat, question)
			cancel()

			if sent != 1 {
				t.Fatalf("%s the admission, %d requests have been sent", when, sent)
			}
		}
	})
}
