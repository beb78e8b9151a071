package documents

import (
	"bytes"
	"errors"
	"math"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
)

var maxPixels = 4 << 20 // of a rendered page; a smaller page gets one for each point

// Annotations are drawn, since a black highlight covers text too. Smoothing pictures is slow, but text needs it,
// or a small decimal point would vanish.
const renderFlags = enums.FPDF_RENDER_FLAG_ANNOT | enums.FPDF_RENDER_FLAG_RENDER_NO_SMOOTHIMAGE

// compareViews renders the pages, and notes where they do not show what their text says. It leaves in t.views the pages
// from the first that it could not render.
func (t *pdfText) compareViews() {
	for len(t.views) > 0 {
		v := t.views[0]

		shown, behind, err := v.rasters()
		if err != nil {
			return
		}

		t.noteAll(v.flaws(shown, behind), v.number)
		t.views = t.views[1:]
	}
}

// rasters renders a page as it is shown, and without its text.
func (v view) rasters() (shown, behind raster, _ error) {
	var found parts
	if err := v.page.eachObject(func(object references.FPDF_PAGEOBJECT) error { return v.page.collect(&found, object) }); err != nil {
		return shown, behind, err
	}

	var idle []references.FPDF_PAGEOBJECT
	for i, picture := range found.pictures {
		if i < len(v.idle) && v.idle[i] {
			idle = append(idle, picture)
		}
	}

	shown, err := v.page.renderWithout(idle, v.bounds)
	if err != nil || v.recognised { // the words of a scan are in its picture
		return shown, shown, err
	}
	behind, err = v.page.renderWithout(found.texts, v.bounds)

	return shown, behind, err
}

// renderWithout leaves the objects out of later renderings too.
func (p loadedPage) renderWithout(objects []references.FPDF_PAGEOBJECT, bounds box) (raster, error) {
	for _, object := range objects {
		if _, err := p.lib.FPDFPageObj_SetIsActive(&requests.FPDFPageObj_SetIsActive{PageObject: object, Active: false}); err != nil {
			return raster{}, err
		}
	}

	return p.render(bounds)
}

// render ignores the page's rotation, as the places of its words do.
func (p loadedPage) render(bounds box) (raster, error) {
	r := raster{bounds: bounds, scale: min(1, math.Sqrt(float64(maxPixels)/bounds.area()))}
	r.width = min(max(1, int(math.Round(bounds.x.length()*r.scale))), maxPixels)
	r.height = min(max(1, int(math.Round(bounds.y.length()*r.scale))), maxPixels)

	rotation, err := p.lib.FPDFPage_GetRotation(&requests.FPDFPage_GetRotation{Page: p.ref})
	if err != nil {
		return r, err
	}
	created, err := p.lib.FPDFBitmap_Create(&requests.FPDFBitmap_Create{Width: r.width, Height: r.height})
	if err != nil {
		return r, err
	}
	defer p.lib.FPDFBitmap_Destroy(&requests.FPDFBitmap_Destroy{Bitmap: created.Bitmap})

	// The buffer lies in PDFium's memory, which never moves.
	bitmap, err := p.lib.FPDFBitmap_GetBuffer(&requests.FPDFBitmap_GetBuffer{Bitmap: created.Bitmap})
	if err != nil {
		return r, err
	}
	if len(bitmap.Buffer) != 4*r.width*r.height {
		return r, errors.New("no memory for a bitmap")
	}

	r.pixels = bytes.Repeat([]byte{0xff}, len(bitmap.Buffer)) // white
	copy(bitmap.Buffer, r.pixels)

	_, err = p.lib.FPDF_RenderPageBitmap(&requests.FPDF_RenderPageBitmap{
		Bitmap: created.Bitmap, Page: p.ref, SizeX: r.width, SizeY: r.height, Rotate: (4 - rotation.PageRotation) % 4,
		Flags: renderFlags,
	})
	copy(r.pixels, bitmap.Buffer)

	return r, err
}

// parts has objects of a page in the order in which they are drawn.
type parts struct {
	texts, pictures []references.FPDF_PAGEOBJECT
}

func (p loadedPage) collect(found *parts, object references.FPDF_PAGEOBJECT) error {
	kind, err := p.lib.FPDFPageObj_GetType(&requests.FPDFPageObj_GetType{PageObject: object})
	if err != nil {
		return err
	}

	switch kind.Type {
	case enums.FPDF_PAGEOBJ_FORM:
		return p.eachObjectOf(object, func(inner references.FPDF_PAGEOBJECT) error { return p.collect(found, inner) })
	case enums.FPDF_PAGEOBJ_TEXT:
		found.texts = append(found.texts, object)
	case enums.FPDF_PAGEOBJ_IMAGE:
		found.pictures = append(found.pictures, object)
	default:
	}

	return nil
}
