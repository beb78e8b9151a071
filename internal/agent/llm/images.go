package llm

import (
	"cmp"
	"encoding/base64"
	"image"
	_ "image/gif" // for image.DecodeConfig, as are the next two
	_ "image/jpeg"
	_ "image/png"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// How endpoints say that they refuse one image, and not images as such.
var (
	imageTooWide  = lazy.Regexp(`(?i)dimension|pixels|resolution`)
	imageTooLarge = lazy.Regexp(`(?i)exceed|too (large|big)`)
	imageDamaged  = lazy.Regexp(`(?i)(not|unable to) (process|load|decode|identify)|(unsupported|valid)[ _]image|corrupt|truncated`)
)

const (
	// maxSide is the longest side that Anthropic takes, in pixels.
	maxSide = 8000
	// maxSuspects is among how many images a damaged one is looked for. Each costs a request.
	maxSuspects = 10
	// maxRefusedImages is how many are left out one by one. It leaves enough of maxWorkarounds to leave out all.
	maxRefusedImages = 16
)

// withoutAnImage returns w without the image that a refusal is most likely about. It reports false if the refusal is about
// images as such, or if there is none left to try.
func (w workarounds) withoutAnImage(refusal string, said []ChatMessage) (_ workarounds, ok bool) {
	if w.suspects > 0 { // the last one was not to blame
		w.refusedImages = w.refusedImages[:len(w.refusedImages)-1]
	}
	images := w.imagesIn(said)
	largest := func(size func(string) int) string {
		return slices.MaxFunc(images, func(a, b string) int { return cmp.Compare(size(a), size(b)) })
	}
	var blamed string
	switch {
	case len(images) == 0, len(w.refusedImages) >= maxRefusedImages:
		return w, false
	case imageTooWide.MatchString(refusal):
		blamed, w.suspects = largest(longerSide), 0
	case imageTooLarge.MatchString(refusal):
		blamed, w.suspects = largest(func(data string) int { return len(data) }), 0
	case imageDamaged.MatchString(refusal) && w.suspects < min(len(images), maxSuspects):
		blamed = images[len(images)-1-w.suspects] // the newest first, for the older ones may have passed before
		w.suspects++
	default:
		return w, false
	}
	w.refusedImages = append(slices.Clip(w.refusedImages), blamed)
	return w, true
}

// imagesIn returns the data of the images that the endpoint gets, each once.
func (w workarounds) imagesIn(said []ChatMessage) (images []string) {
	add := func(mediaType, data string) {
		if slices.Contains(imageFormat, mediaType) && !slices.Contains(w.refusedImages, data) && !slices.Contains(images, data) {
			images = append(images, data)
		}
	}
	for _, m := range said[min(w.imagesFrom, len(said)):] {
		for _, i := range m.Images {
			add(i.MediaType, i.Data)
		}
		for _, f := range m.Files {
			add(f.MediaType, f.Data)
		}
	}
	return images
}

// longerSide returns the pixels that an image's header declares, and decodes nothing else. An image that it cannot read,
// such as a WebP, ranks just below those that are known to be too wide.
func longerSide(data string) int {
	config, _, err := image.DecodeConfig(base64.NewDecoder(base64.StdEncoding, strings.NewReader(data)))
	if err != nil {
		return maxSide
	}
	return max(config.Width, config.Height)
}
