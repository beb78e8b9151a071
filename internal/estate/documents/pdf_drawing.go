package documents

import (
	"slices"

	"github.com/klippa-app/go-pdfium/enums"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/structs"
)

const (
	maxCaption    = 300        // bytes of text; a page with more is no mere picture
	pictureShare  = 0.4        // of a page with its margins
	figureShare   = 0.05       // of a page; a letterhead is smaller
	maxLabels     = 100        // bytes of text; a picture with more on it is a background
	outlineShare  = 0.02       // of a page; a logo is smaller
	letterPoints  = 24         // most letters have more in their outline, and a box with round corners fewer
	maxPDFObjects = 200_000    // that are examined; go-pdfium keeps a handle to each until the document has been read
	maxLetter     = 3000       // square points that one shape counts for, so that a frame alone is no word
	maxCrossings  = 20_000_000 // pairs of a shape and a piece that are compared on one page
)

// A drawing is what a page has besides visible text.
type drawing struct {
	pictures  []box
	outlines  float64 // the area of shapes that may be letters
	shapes    []shape
	texts     int  // objects with text
	invisible bool // some text is in the invisible mode, which OCR uses
	unpainted bool // some text is transparent, or only clips
	layered   bool // some text is in a layer; PDFium does not say whether that is switched on
	partial   bool // not all objects were examined
}

type shape struct {
	box
	straight bool // it is a single line, which may slant
}

// flaws returns what a drawing takes from the meaning of a page's text.
func (d *drawing) flaws(pieces []piece, page box) map[flaw]bool {
	pageArea := page.area()
	amount := 0
	for _, p := range pieces {
		amount += len(p.text)
	}

	covered := 0.0
	for _, picture := range d.pictures {
		covered += picture.area()
	}

	isCutOff := func(p piece) bool { return !p.isOn(page) }
	scan := covered > pictureShare*pageArea
	onlyCaption := scan && amount <= maxCaption
	recognised := scan && d.invisible
	crowded := (len(d.shapes)+len(d.pictures))*len(pieces) > maxCrossings
	isFigure := func(picture box) bool {
		return picture.area() > figureShare*pageArea && amountOn(picture, pieces) <= maxLabels
	}

	return map[flaw]bool{
		mostlyPicture: onlyCaption,
		unreadFigure:  !onlyCaption && !recognised && !crowded && slices.ContainsFunc(d.pictures, isFigure),
		outlines:      d.outlines > outlineShare*pageArea,
		invisibleText: d.invisible && !scan || d.unpainted || slices.ContainsFunc(pieces, isCutOff), // OCR lays invisible text over a scan
		layeredText:   d.layered,
		struckText:    !crowded && slices.ContainsFunc(pieces, d.strikes),
		unexamined:    crowded || d.partial,
	}
}

// amountOn returns how many bytes of text stand on a picture.
func amountOn(picture box, pieces []piece) (amount int) {
	for _, p := range pieces {
		if p.isOn(picture) {
			amount += len(p.text)
		}
	}

	return amount
}

func (p piece) isOn(b box) bool {
	at := b.turned(p.turns)

	return at.x.overlaps(p.span) && at.y.overlaps(span{p.baseline, p.baseline + p.size/2})
}

// strikes reports whether a line runs through a word. An underline is lower, and a background is thicker.
func (d *drawing) strikes(p piece) bool {
	return beginsWord(p.text) && slices.ContainsFunc(d.shapes, func(s shape) bool {
		at := s.turned(p.turns)
		rise := ((at.y.from+at.y.to)/2 - p.baseline) / p.size
		height := at.y.length() / p.size

		halfwayUp := rise > 0.15 && rise < 0.55
		isLine := height < 0.45 || s.straight && height < 1.5
		across := at.x.from < p.from+p.length()/4 && at.x.to > p.to-p.length()/4

		return halfwayUp && isLine && across
	})
}

func (p loadedPage) drawingFlaws(pieces []piece) (map[flaw]bool, error) {
	if len(pieces) == 0 { // a page without text has its own report
		return map[flaw]bool{}, nil
	}

	count, err := p.lib.FPDFPage_CountObjects(&requests.FPDFPage_CountObjects{Page: p.ref})
	if err != nil {
		return nil, err
	}

	var d drawing
	for i := 0; i < count.Count && !d.partial; i++ {
		object, err := p.lib.FPDFPage_GetObject(&requests.FPDFPage_GetObject{Page: p.ref, Index: i})
		if err != nil {
			return nil, err
		}
		if err := p.examine(&d, object.PageObject, nil); err != nil {
			return nil, err
		}
	}

	shown, err := p.lib.FPDF_GetPageBoundingBox(&requests.FPDF_GetPageBoundingBox{Page: p.ref})
	if err != nil {
		return nil, err
	}

	return d.flaws(pieces, boxOf(shown.Rect)), nil
}

// examine adds an object to d. groups has the matrices of the groups that it is in, from the outermost inwards.
func (p loadedPage) examine(d *drawing, object references.FPDF_PAGEOBJECT, groups []structs.FPDF_FS_MATRIX) error {
	*p.objects--
	d.partial = *p.objects < 0

	kind, err := p.lib.FPDFPageObj_GetType(&requests.FPDFPageObj_GetType{PageObject: object})
	if err != nil {
		return err
	}
	if kind.Type == enums.FPDF_PAGEOBJ_FORM {
		return p.examineGroup(d, object, groups)
	}

	bounds, err := p.lib.FPDFPageObj_GetBounds(&requests.FPDFPageObj_GetBounds{PageObject: object})
	if err != nil {
		return err
	}
	at := onPage(structs.FPDF_FS_RECTF{Left: bounds.Left, Top: bounds.Top, Right: bounds.Right, Bottom: bounds.Bottom}, groups)
	area := at.area()

	switch kind.Type {
	case enums.FPDF_PAGEOBJ_TEXT:
		if area > 0 { // a space has none
			return p.examineText(d, object)
		}
	case enums.FPDF_PAGEOBJ_IMAGE:
		d.pictures = append(d.pictures, at)
	case enums.FPDF_PAGEOBJ_PATH:
		points, err := p.lib.FPDFPath_CountSegments(&requests.FPDFPath_CountSegments{PageObject: object})
		if err != nil {
			return err
		}
		d.shapes = append(d.shapes, shape{box: at, straight: points.Count == 2})
		if points.Count > letterPoints {
			d.outlines += min(area, maxLetter)
		}
	default: // a gradient says nothing
	}

	return nil
}

func (p loadedPage) examineGroup(d *drawing, group references.FPDF_PAGEOBJECT, groups []structs.FPDF_FS_MATRIX) error {
	placed, err := p.lib.FPDFPageObj_GetMatrix(&requests.FPDFPageObj_GetMatrix{PageObject: group})
	if err != nil {
		return err
	}
	count, err := p.lib.FPDFFormObj_CountObjects(&requests.FPDFFormObj_CountObjects{PageObject: group})
	if err != nil {
		return err
	}

	textsBefore := d.texts
	groups = append(groups, placed.Matrix)
	for i := 0; i < count.Count && !d.partial; i++ {
		inner, err := p.lib.FPDFFormObj_GetObject(&requests.FPDFFormObj_GetObject{PageObject: group, Index: uint64(i)})
		if err != nil {
			return err
		}
		if err := p.examine(d, inner.PageObject, groups); err != nil {
			return err
		}
	}

	if d.texts == textsBefore {
		return nil
	}

	// PDFium does not hand a group's transparency and layer down to its text.
	d.unpainted = d.unpainted || p.hasClearFill(group)

	return p.examineMarks(d, group)
}

// onPage returns where a rectangle in nested groups is drawn. It is exact for groups that are turned by quarters.
func onPage(r structs.FPDF_FS_RECTF, groups []structs.FPDF_FS_MATRIX) box {
	for _, m := range slices.Backward(groups) {
		r = structs.FPDF_FS_RECTF{
			Left: m.A*r.Left + m.C*r.Bottom + m.E, Bottom: m.B*r.Left + m.D*r.Bottom + m.F,
			Right: m.A*r.Right + m.C*r.Top + m.E, Top: m.B*r.Right + m.D*r.Top + m.F,
		}
	}

	return boxOf(r)
}
