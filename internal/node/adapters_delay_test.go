package node_test

import (
	"testing"
	"time"
)

func TestAdaptersSayWhatWorkWaitsFor(t *testing.T) {
	withAdapters(t, func(_ *testing.T, r *adapterRig) {
		r.call("ann", "send_message", `{"seat":"support","text":"HANG","id":"first"}`)(`200 .*has not ended yet\. Call`)
		r.call("ann", "send_message", `{"seat":"support","text":"CAP","id":"second","wait_seconds":2}`)(`200 .*It waits for its next turn`)
		const capped = `.*It waits because the seat has reached a budget`
		whole := r.chat("ann", "One")
		streamed := r.begin(r.front, "ann", postChat, chatBody("support", "Two", `,"stream":true`))
		whole(`504 .*"still_running"` + capped)
		streamed(`200 .*"content":"The work has not ended yet` + capped + `.*"still_running"` + capped)
		r.call("ann", "get_result", `{"seat":"support","id":"second"}`)(`200 ` + capped)
	})
}

func TestChatClientsAreToldOfAPausedOrUnservedSeat(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		desk := &frontDesk{t: t, node: r.front}
		desk.graphql(`mutation {pauseSeat(handle: "support", reason: "test") {__typename}}`, "Accepted")
		r.Advance(time.Second) // until the holder has read the pause
		streamed := r.begin(r.front, "ann", postChat, chatBody("support", "One", `,"stream":true`))
		r.chat("ann", "Two")(`504 .*"still_running".*because the seat is paused`)
		r.Advance(time.Second)
		desk.graphql(`mutation {resumeSeat(handle: "support", reason: "test") {__typename}}`, "Accepted")
		streamed(`200 .*because the seat is paused.*---.*One.*DONE`)

		r.holder.twin.Kill()
		r.chat("ann", "Three")(`504 .*"still_running".*because no node runs the seat`)
	})
}
