package documents

import (
	"bytes"
	"errors"
	"math"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
)

const maxPixels = 4 << 20 // of a rendered page; a smaller page gets one for each point

// Annotations are drawn, since a black highlight covers text too. Smoothing would take three times as long.
const renderFlags = enums.FPDF_RENDER_FLAG_ANNOT | enums.FPDF_RENDER_FLAG_RENDER_NO_SMOOTHTEXT | enums.FPDF_RENDER_FLAG_RENDER_NO_SMOOTHIMAGE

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
func (v view) rasters() (shown, behind raster, err error) {
	shown, err = v.page.render(v.bounds)
	if err != nil || v.recognised { // the words of a scan are in its picture
		return shown, shown, err
	}

	if err := v.page.eachObject(v.page.hideText); err != nil {
		return shown, behind, err
	}
	behind, err = v.page.render(v.bounds)

	return shown, behind, err
}

// render ignores the page's rotation, as the places of its words do.
func (p loadedPage) render(bounds box) (raster, error) {
	r := raster{bounds: bounds, scale: min(1, math.Sqrt(maxPixels/bounds.area()))}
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
	r.pixels = bytes.Repeat([]byte{0xff}, 4*r.width*r.height)
	if copy(bitmap.Buffer, r.pixels) < len(r.pixels) {
		return r, errors.New("no memory for a bitmap")
	}

	_, err = p.lib.FPDF_RenderPageBitmap(&requests.FPDF_RenderPageBitmap{
		Bitmap: created.Bitmap, Page: p.ref, SizeX: r.width, SizeY: r.height, Rotate: (4 - rotation.PageRotation) % 4,
		Flags: renderFlags,
	})
	copy(r.pixels, bitmap.Buffer)

	return r, err
}

// hideText keeps the text of an object out of later renderings.
func (p loadedPage) hideText(object references.FPDF_PAGEOBJECT) error {
	kind, err := p.lib.FPDFPageObj_GetType(&requests.FPDFPageObj_GetType{PageObject: object})
	if err != nil {
		return err
	}

	switch kind.Type {
	case enums.FPDF_PAGEOBJ_FORM:
		err = p.eachObjectOf(object, p.hideText)
	case enums.FPDF_PAGEOBJ_TEXT:
		_, err = p.lib.FPDFPageObj_SetIsActive(&requests.FPDFPageObj_SetIsActive{PageObject: object, Active: false})
	default:
	}

	return err
}
