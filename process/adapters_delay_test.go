package process_test

import "testing"

func TestAdaptersSayWhatWorkWaitsFor(t *testing.T) {
	withAdapters(t, func(_ *testing.T, r *adapterRig) {
		r.call("ann", "send_message", `{"seat":"support","text":"HANG","id":"first"}`)(`200 .*has not ended yet\. Call`)
		r.call("ann", "send_message", `{"seat":"support","text":"CAP","id":"second","wait_seconds":2}`)(`200 .*It waits for a turn`)
		const capped = `.*It waits because the seat has reached a budget`
		whole := r.chat("ann", "One")
		streamed := r.begin(r.front, "ann", postChat, chatBody("support", "Two", `,"stream":true`))
		whole(`504 .*"still_running"` + capped)
		streamed(`200 .*"still_running"` + capped)
		r.call("ann", "get_result", `{"seat":"support","id":"second"}`)(`200 ` + capped)
	})
}
