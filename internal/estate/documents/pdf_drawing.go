package documents

import (
	"errors"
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
	headShare     = 0.17       // of a page's height
	minPicture    = 5          // points; no letter fits into less
	maxLabels     = 100        // bytes of text; a picture with more on it is a background
	outlineShare  = 0.02       // of a page; a logo is smaller
	letterPoints  = 24         // most letters have more in their outline, and a box with round corners fewer
	maxPDFObjects = 200_000    // that are examined; go-pdfium keeps a handle to each until the document has been read
	maxLetter     = 3000       // square points that one shape counts for, so that a frame alone is no word
	maxCrossings  = 20_000_000 // pairs of a shape and a piece that are compared on one page
)

// A drawing is what a page has besides visible text.
type drawing struct {
	page      box // the part that is shown
	pictures  []box
	outlines  float64 // the area of shapes that may be letters
	shapes    []shape
	texts     int  // objects with text
	invisible int  // those of them in the invisible mode, which OCR uses
	unpainted bool // some text is transparent, or only clips
	layered   bool // some text is in a layer; PDFium does not say whether that is switched on
	partial   bool // not all objects were examined
}

type shape struct {
	box
	straight bool // it is a single line, which may slant
}

func (d *drawing) isScan() bool {
	covered := 0.0
	for _, picture := range d.pictures {
		covered += picture.area()
	}

	return covered > pictureShare*d.page.area()
}

// isRecognised reports whether OCR has laid its invisible text over a scan.
func (d *drawing) isRecognised() bool { return 2*d.invisible > d.texts && d.isScan() }

// flaws returns what a drawing takes from the meaning of a page's text, and the box around its backgrounds.
func (d *drawing) flaws(pieces []piece) (_ map[flaw]bool, background box) {
	amount := 0
	for _, p := range pieces {
		amount += len(p.text)
	}

	isCutOff := func(p piece) bool { return !p.isOn(d.page) }
	onlyCaption := d.isScan() && amount <= maxCaption
	crowded := (len(d.shapes)+len(d.pictures))*len(pieces) > maxCrossings

	hasFigure := false
	if !onlyCaption && !d.isRecognised() && !crowded {
		hasFigure, background = d.sortPictures(pieces)
	}

	return map[flaw]bool{
		mostlyPicture: onlyCaption,
		unreadFigure:  hasFigure,
		outlines:      d.outlines > outlineShare*d.page.area(),
		invisibleText: d.invisible > 0 && !d.isRecognised() || d.unpainted || slices.ContainsFunc(pieces, isCutOff),
		layeredText:   d.layered,
		struckText:    !crowded && slices.ContainsFunc(pieces, d.strikes),
		unexamined:    crowded || d.partial,
	}, background
}

// sortPictures tells figures from backgrounds. It passes over rules, and over logos at the page's head or foot.
func (d *drawing) sortPictures(pieces []piece) (hasFigure bool, background box) {
	for _, picture := range d.pictures {
		isRule := min(picture.x.length(), picture.y.length()) < minPicture
		isLogo := picture.area() <= figureShare*d.page.area() && !picture.y.overlaps(d.page.body().y)

		switch {
		case isRule, isLogo:
		case amountOn(picture, pieces) <= maxLabels:
			return true, box{}
		case background == box{}:
			background = picture
		default:
			background = background.union(picture)
		}
	}

	return false, background
}

// body returns a page without its head and foot.
func (b box) body() box {
	margin := headShare * b.y.length()

	return box{b.x, span{b.y.from + margin, b.y.to - margin}}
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

func (p loadedPage) drawing() (d drawing, _ error) {
	shown, err := p.lib.FPDF_GetPageBoundingBox(&requests.FPDF_GetPageBoundingBox{Page: p.ref})
	if err != nil {
		return d, err
	}
	d.page = boxOf(shown.Rect)

	err = p.eachObject(func(object references.FPDF_PAGEOBJECT) error { return p.examine(&d, object, nil) })
	d.partial = errors.Is(err, errTooManyObjects)
	if d.partial {
		return d, nil
	}

	return d, err
}

func (p loadedPage) eachObject(visit func(references.FPDF_PAGEOBJECT) error) error {
	count, err := p.lib.FPDFPage_CountObjects(&requests.FPDFPage_CountObjects{Page: p.ref})
	if err != nil {
		return err
	}

	for i := range count.Count {
		object, err := p.lib.FPDFPage_GetObject(&requests.FPDFPage_GetObject{Page: p.ref, Index: i})
		if err != nil {
			return err
		}
		if err := visit(object.PageObject); err != nil {
			return err
		}
	}

	return nil
}

func (p loadedPage) eachObjectOf(group references.FPDF_PAGEOBJECT, visit func(references.FPDF_PAGEOBJECT) error) error {
	count, err := p.lib.FPDFFormObj_CountObjects(&requests.FPDFFormObj_CountObjects{PageObject: group})
	if err != nil {
		return err
	}

	for i := range count.Count {
		object, err := p.lib.FPDFFormObj_GetObject(&requests.FPDFFormObj_GetObject{PageObject: group, Index: uint64(i)})
		if err != nil {
			return err
		}
		if err := visit(object.PageObject); err != nil {
			return err
		}
	}

	return nil
}

var errTooManyObjects = errors.New("too many objects")

// takeHandles subtracts from the objects that may still be examined.
func (p loadedPage) takeHandles(n int) error {
	*p.objects -= n
	if *p.objects < 0 {
		return errTooManyObjects
	}

	return nil
}

// examine adds an object to d. groups has the matrices of the groups that it is in, from the outermost inwards.
func (p loadedPage) examine(d *drawing, object references.FPDF_PAGEOBJECT, groups []structs.FPDF_FS_MATRIX) error {
	if err := p.takeHandles(1); err != nil {
		return err
	}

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

	textsBefore := d.texts
	groups = append(groups, placed.Matrix)
	err = p.eachObjectOf(group, func(inner references.FPDF_PAGEOBJECT) error { return p.examine(d, inner, groups) })
	if err != nil || d.texts == textsBefore {
		return err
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
