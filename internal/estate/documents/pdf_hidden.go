package documents

import (
	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
)

// examineText notes in d what may keep a person from seeing a text object.
func (p loadedPage) examineText(d *drawing, text references.FPDF_PAGEOBJECT) error {
	d.texts++

	mode, err := p.lib.FPDFTextObj_GetTextRenderMode(&requests.FPDFTextObj_GetTextRenderMode{PageObject: text})
	if err != nil {
		return err
	}

	switch mode.TextRenderMode {
	case enums.FPDF_TEXTRENDERMODE_INVISIBLE:
		d.invisible++

		return nil // no layer shows it
	case enums.FPDF_TEXTRENDERMODE_CLIP:
		d.unpainted = true
	case enums.FPDF_TEXTRENDERMODE_STROKE, enums.FPDF_TEXTRENDERMODE_STROKE_CLIP:
		d.unpainted = d.unpainted || p.hasClearOutline(text)
	case enums.FPDF_TEXTRENDERMODE_FILL_STROKE, enums.FPDF_TEXTRENDERMODE_FILL_STROKE_CLIP:
		d.unpainted = d.unpainted || p.hasClearFill(text) && p.hasClearOutline(text)
	default:
		d.unpainted = d.unpainted || p.hasClearFill(text)
	}

	return p.examineMarks(d, text)
}

func (p loadedPage) hasClearFill(object references.FPDF_PAGEOBJECT) bool {
	got, err := p.lib.FPDFPageObj_GetFillColor(&requests.FPDFPageObj_GetFillColor{PageObject: object})

	return err == nil && got.FillColor.A == 0 // it fails for an object without a colour of its own
}

func (p loadedPage) hasClearOutline(object references.FPDF_PAGEOBJECT) bool {
	got, err := p.lib.FPDFPageObj_GetStrokeColor(&requests.FPDFPageObj_GetStrokeColor{PageObject: object})

	return err == nil && got.StrokeColor.A == 0
}

// examineMarks notes in d whether an object is marked as optional content, which is a layer.
func (p loadedPage) examineMarks(d *drawing, object references.FPDF_PAGEOBJECT) error {
	marks, err := p.lib.FPDFPageObj_CountMarks(&requests.FPDFPageObj_CountMarks{PageObject: object})
	if err != nil {
		return err
	}

	// Each mark takes a handle. The first is free, since a tagged PDF has one on all its text.
	if err := p.takeHandles(max(marks.Count-1, 0)); err != nil {
		return err
	}

	for i := 0; i < marks.Count && !d.layered; i++ {
		mark, err := p.lib.FPDFPageObj_GetMark(&requests.FPDFPageObj_GetMark{PageObject: object, Index: uint64(i)})
		if err != nil {
			return err
		}
		name, err := p.lib.FPDFPageObjMark_GetName(&requests.FPDFPageObjMark_GetName{PageObjectMark: mark.Mark})
		if err != nil {
			return err
		}

		d.layered = name.Name == "OC"
	}

	return nil
}
