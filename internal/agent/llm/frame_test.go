package llm_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// streamed reads events, with pieces joined or not. It returns all that comes of them, and in how many pieces the text came.
func streamed(api llm.API, sent []string, join bool) (result string, pieces int) {
	var text strings.Builder
	body, err := llm.ReadStream(api, strings.NewReader(events(sent...)), join, func(piece string) {
		text.WriteString(piece)
		pieces += min(len(piece), 1)
	})
	if err != nil { // the text before a fault is discarded
		return "failed", pieces
	}
	return fmt.Sprintf("%s with %q", body, text.String()), pieces
}

// framed returns a whole stream that has a delta for each text.
func framed(api llm.API, delta string, texts ...string) (events []string) {
	piece, end := `{"choices":[{"delta":`+delta+`}]}`, []string{`{"choices":[{"finish_reason":"stop"}]}`, "[DONE]"}
	if api == llm.Anthropic {
		events = []string{`{"type":"content_block_start","content_block":{"type":"text"}}`}
		piece, end = `{"type":"content_block_delta","delta":`+delta+`}`, []string{`{"type":"message_delta","delta":{"stop_reason":"end_turn"}}`, `{"type":"message_stop"}`}
	}
	for _, text := range texts {
		events = append(events, strings.Replace(piece, "TEXT", text, 1))
	}
	return append(events, end...)
}

func FuzzJoinedPiecesMeanTheSame(f *testing.F) {
	for _, delta := range []string{
		`{"content":"TEXT"}`, `{"role":"assistant","content":"","reasoning":"TEXT"}`, `{"type":"text_delta","text":"TEXT"}`, `{"signature":"TEXT"}`,
		`{"reasoning":"again","thinking":"again","content":"TEXT"}`, `{"name":"TEXT"}`, `{"role":"TEXT"}`,
	} {
		for _, texts := range []string{`a|b|b||c\n|d| |e`, `a|b|\ud83d|\ude00|c`, "a|\xc3|\xa9", `a|b","refusal":"no|c","refusal":"no|d`, "a|b|\x01|c"} {
			f.Add(delta, texts)
		}
	}
	f.Fuzz(func(t *testing.T, delta, texts string) {
		for _, api := range []llm.API{llm.ChatCompletions, llm.Anthropic} {
			events := framed(api, delta, strings.Split(texts, "|")...)
			got, _ := streamed(api, events, true)
			if want, _ := streamed(api, events, false); got != want {
				t.Errorf("%q:\ngot  %s\nwant %s", events, got, want)
			}
		}
	})
}

func TestPiecesAreJoinedOnlyInBursts(t *testing.T) {
	for api, delta := range map[llm.API]string{llm.ChatCompletions: `{"content":"TEXT"}`, llm.Anthropic: `{"type":"text_delta","text":"TEXT"}`} {
		events := framed(api, delta, strings.Split("Your parcel is on its way", " ")...)
		_, joined := streamed(api, events, true)
		if _, apart := streamed(api, events, false); joined != 2 || apart != 6 {
			t.Errorf("%s: %d pieces in a burst, and otherwise %d", api, joined, apart)
		}
	}
}

func TestNoPieceIsHeldWhileTheEndpointIsSilent(t *testing.T) {
	for _, after := range []string{"", "\n", ": ping\n\n", "event: ping\n\n", "data: {"} {
		synctest.Test(t, func(t *testing.T) {
			from, to := io.Pipe()
			var text strings.Builder
			go llm.ReadStream(llm.ChatCompletions, from, true, func(piece string) { text.WriteString(piece) })
			defer to.Close()
			io.WriteString(to, events(framed(llm.ChatCompletions, `{"content":"TEXT"}`, "a", "b", "c")[:3]...)+after)
			synctest.Wait()
			if text.String() != "abc" {
				t.Errorf("before %q, the text is %q", after, text.String())
			}
		})
	}
}
