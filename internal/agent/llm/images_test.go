package llm_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// pngOf returns a PNG of that height in base64, with so many bytes after its end.
func pngOf(t *testing.T, height, padding int) string {
	var data bytes.Buffer
	if err := png.Encode(&data, image.NewGray(image.Rect(0, 0, 1, height))); err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(append(data.Bytes(), make([]byte, padding)...))
}

// TestOnlyTheRefusedImageIsLeftOut: the others are shown, whether they came with the mail or from a tool.
func TestOnlyTheRefusedImageIsLeftOut(t *testing.T) {
	t.Parallel()
	small, long, longer, heavy, webp := pngOf(t, 10, 0), pngOf(t, 8001, 0), pngOf(t, 9000, 0), pngOf(t, 4000, 5000), "UklGRgAAAABXRUJQ"
	var many []string
	for i := range 40 {
		many = append(many, pngOf(t, 1+i, 0))
	}
	const tooWide = "messages.0.content.2.image.source.base64.data: At least one of the image dimensions exceed max allowed size: 8000 pixels"
	for name, c := range map[string]struct {
		images, refused []string
		message         string
		requests        int
	}{
		"long screenshots": {[]string{small, long, heavy, webp, longer}, []string{long, longer}, tooWide, 3},
		"a long WebP":      {[]string{heavy, webp, small}, []string{webp}, tooWide, 2},
		"a large photo":    {[]string{long, heavy, small}, []string{heavy}, "image exceeds 5 MB maximum", 2},
		"a damaged one":    {[]string{long, small, heavy}, []string{small}, "Could not process image", 3},
		"all are damaged":  {[]string{long, small}, []string{long, small}, "Could not process image", 4},
		"many are damaged": {many, many, "Could not process image", 12},
		"too many":         {many, many, "the number of images exceeds 0", 18},
		"no eyes":          {[]string{long, small, heavy}, []string{long, small, heavy}, "image input is not supported", 2},
	} {
		for _, asFiles := range []bool{true, false} {
			mail, requests, accepted := llm.ChatMessage{Role: llm.User, Content: "Look."}, 0, ""
			for i, data := range c.images {
				if asFiles {
					mail.Files = append(mail.Files, llm.File{Name: fmt.Sprint(i), MediaType: "image/png", Data: data})
				} else {
					mail.Images = append(mail.Images, llm.Image{MediaType: "image/png", Data: data})
				}
			}
			chat := transport(func(r *http.Request) (int, io.Reader) {
				sent, _ := io.ReadAll(r.Body)
				requests++
				if slices.ContainsFunc(c.refused, func(data string) bool { return bytes.Contains(sent, []byte(data)) }) {
					return http.StatusBadRequest, strings.NewReader(fmt.Sprintf(`{"error":{"message":%q}}`, c.message))
				}
				accepted = string(sent)
				return http.StatusOK, strings.NewReader(`{"content":[{"type":"text","text":"Seen."}],"stop_reason":"end_turn"}`)
			}).chat(llm.Anthropic)
			m, first := chat.Answer(t.Context(), []llm.ChatMessage{mail}, nil)
			_, second := chat.Answer(t.Context(), []llm.ChatMessage{mail, m, {Role: llm.User, Content: "Again."}}, nil)
			if first != nil || second != nil || requests != c.requests+1 || !has(`left.out`)(accepted) {
				t.Fatalf("%s: %v and %v after %d requests: %.500s", name, first, second, requests, accepted)
			}
			for i, data := range c.images {
				if !strings.Contains(accepted, data) && !slices.Contains(c.refused, data) {
					t.Errorf("%s: image %d is left out", name, i)
				}
			}
		}
	}
}

func TestRefusalOfAnImageWhereThereIsNone(t *testing.T) {
	t.Parallel()
	if _, err := (canned{400, `{"message":"image too large"}`, nil}).answer(t); class(err) != "bad" {
		t.Errorf("got %v", err)
	}
}

func TestImagesAreRefusedForDifferentReasons(t *testing.T) {
	t.Parallel()
	const damaged = "QkFE"
	good, large := pngOf(t, 1, 0), pngOf(t, 9000, 5000)
	for _, refusal := range []string{"image has too many pixels", "image too large"} {
		accepted := ""
		chat := transport(func(r *http.Request) (int, io.Reader) {
			sent, _ := io.ReadAll(r.Body)
			switch {
			case bytes.Contains(sent, []byte(`"`+damaged+`"`)):
				return http.StatusBadRequest, strings.NewReader(`{"message":"Could not process image"}`)
			case bytes.Contains(sent, []byte(large)):
				return http.StatusBadRequest, strings.NewReader(fmt.Sprintf(`{"message":%q}`, refusal))
			}
			accepted = string(sent)
			return http.StatusOK, strings.NewReader(`{"content":[{"type":"text","text":"Seen."}]}`)
		}).chat(llm.Anthropic)
		mail := llm.ChatMessage{Role: llm.User}
		for _, data := range []string{good, large, damaged} {
			mail.Images = append(mail.Images, llm.Image{MediaType: "image/png", Data: data})
		}
		if _, err := chat.Answer(t.Context(), []llm.ChatMessage{mail}, nil); err != nil || !strings.Contains(accepted, good) {
			t.Errorf("%s: got %v after %.500s", refusal, err, accepted)
		}
	}
}

// TestRefusalAfterTheHistoryWasCut: fewer messages are left than had gone without their images.
func TestRefusalAfterTheHistoryWasCut(t *testing.T) {
	t.Parallel()
	s := modeltest.New(llm.Anthropic, always(modeltest.Answer{Text: "Seen."}))
	chat, _ := picky(s, has(`"image"|Again`), 400, "image input is not supported")
	mail := llm.ChatMessage{Role: llm.User, Content: "Look.", Images: []llm.Image{{MediaType: "image/png", Data: pngOf(t, 1, 0)}}}
	m, err := chat.Answer(t.Context(), slices.Repeat([]llm.ChatMessage{mail}, 5), nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := chat.Answer(t.Context(), []llm.ChatMessage{mail, m, {Role: llm.User, Content: "Again."}}, nil); class(err) != "bad" {
		t.Errorf("got %v", err)
	}
}

func TestPhotoOfAPhoneIsShown(t *testing.T) {
	t.Parallel()
	if sent := sendFiles(t, llm.Anthropic, "", llm.File{Name: "photo", MediaType: "image/jpeg", Data: strings.Repeat("A", 9<<20)}); len(sent) < 9<<20 {
		t.Errorf("the request is %s", sent)
	}
}

func TestDamagedImageStaysOutWhenAnotherComes(t *testing.T) {
	t.Parallel()
	s := modeltest.New(llm.Anthropic, always(modeltest.Answer{Calls: []modeltest.Call{{Name: "hours"}}}))
	chat, _ := picky(s, has(`"data":"QkFE`), 400, "Could not process image")
	said := opening()
	for _, data := range []string{pngOf(t, 1, 0), "QkFEMQ==", "QkFEMg==", pngOf(t, 2, 0)} {
		said = round(t, chat, said, llm.Image{MediaType: "image/png", Data: data})
	}
	if r := lastRequest(t, s, 0); len(r.Messages[2].Images) != 1 {
		t.Errorf("the good image is left out: %+v", r.Messages)
	}
}
