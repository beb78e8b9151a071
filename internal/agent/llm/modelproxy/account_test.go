package modelproxy_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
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

func TestALaunchWaitsForItsNextPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		room := uncapped
		room.Divided = true
		sent := 0
		p := proxyTo(t, chat, room, func(*http.Request) (int, io.Reader) {
			sent++
			return 200, strings.NewReader("{" + chatUsage + "}") // 120 tokens
		})

		upto := func(tokens int64) budget.Part { return budget.Part{Upto: budget.Cost{tokens, budget.MaxAmount}} }
		for i, c := range []struct {
			part budget.Part
			sent int
		}{{sent: 0}, {upto(200), 2}, {upto(240), 2}, {upto(241), 3}, {budget.Part{Full: true}, 3}} {
			if i > 0 {
				p.Allow(c.part)
			}
			for range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				post(ctx, p, chat, question)
				cancel()
			}

			if sent != c.sent || p.Exhausted() != c.part.Full {
				t.Fatalf("with %+v, %d requests have been sent, and exhausted is %t", c.part, sent, p.Exhausted())
			}
		}
	})
}
