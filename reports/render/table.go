package render

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Table aligns cells in columns. In text, it breaks the cells into lines until the table fits the screen.
type Table struct {
	// Head has the titles of the columns. It may be nil.
	Head []string
	Rows [][]Cell
	// Unbroken keeps each row in one line of text, so that programs can find it. Text then leaves out the Head, and
	// puts the notes of the cells below their row.
	Unbroken bool
	// Overflows lets the table be wider than the screen, rather than break its cells.
	Overflows bool
	// Widths fixes the widths of the columns in text, so that several tables align. It may be nil.
	Widths []int
	// Class is that of the table on a page.
	Class string
}

// A Wide block has too many columns for text, which shows Narrow instead.
type Wide struct {
	Block

	Narrow Block
}

func (w Wide) lines(s Screen) []string { return w.Narrow.lines(s) }

// A Cell is a text in a Table.
type Cell struct {
	Text string
	Tone Tone
	// Badge is set for a result such as PASS.
	Badge bool
	// Whole keeps the text in one line, as that of a Badge, so that programs can find it.
	Whole bool
	// Link is the address to which the cell leads on a page.
	Link string
	// Notes stand below the text.
	Notes []Cell
	// Heading is set if the cell names its row on a page. Alone in a row, it names the rows below it.
	Heading bool
	// Bar is the length of a bar below the text on a page, as a percentage of the cell's width, or 0.
	Bar int
}

// Cells returns a cell for each text.
func Cells(texts ...string) (row []Cell) {
	for _, text := range texts {
		row = append(row, Cell{Text: text})
	}
	return row
}

const (
	// gap separates the columns of text.
	gap = "  "
	// narrowestColumn keeps numbers readable beside names that are far too long.
	narrowestColumn = 6
	// brokenWordCost makes a word that is broken in two worse than many further lines.
	brokenWordCost = 1000
)

func (t Table) lines(s Screen) (all []string) {
	var rows [][]Cell
	for _, row := range t.Rows {
		rows = append(rows, s.rewordedCells(row))
	}
	if t.Head != nil && rows != nil && !t.Unbroken {
		rows = slices.Concat([][]Cell{Cells(t.Head...)}, rows)
	}
	var notes []Document
	if t.Unbroken {
		rows, notes = withoutNotes(rows)
	}
	widths := columnWidths(rows)
	if t.Widths != nil {
		widths = t.Widths
	} else if s.Width > 0 && !t.Unbroken && !t.Overflows {
		narrow(rows, widths, s.room())
	}
	for i, row := range rows {
		all = append(all, rowLines(s, row, widths)...)
		if t.Unbroken {
			all = append(all, s.indented(notes[i], 2*len(gap))...)
		}
	}
	return all
}

func (s Screen) rewordedCells(cells []Cell) []Cell {
	cells = slices.Clone(cells)
	for i, c := range cells {
		cells[i].Text, cells[i].Notes = s.reworded(c.Text), s.rewordedCells(c.Notes)
	}
	return cells
}

// withoutNotes takes the notes from the cells, and returns those of each row as paragraphs.
func withoutNotes(rows [][]Cell) (bare [][]Cell, notes []Document) {
	for _, row := range rows {
		var own Document
		row = slices.Clone(row)
		for i, cell := range row {
			for _, note := range cell.Notes {
				own = append(own, Paragraph(note.Text))
			}
			row[i].Notes = nil
		}
		bare, notes = append(bare, row), append(notes, own)
	}
	return bare, notes
}

// wrapped returns the text and the notes of a cell in lines. Those with a long word are wider than the columns.
func (c Cell) wrapped(columns int) []string {
	lines := []string{clean(c.Text)}
	if width(lines[0]) > columns && !c.Badge && !c.Whole {
		lines = wrap(c.Text, columns)
	}
	for _, note := range c.Notes {
		lines = append(lines, note.wrapped(columns)...)
	}
	return lines
}

func widest(lines []string) (columns int) {
	for _, line := range lines {
		columns = max(columns, width(line))
	}
	return columns
}

// columnWidths returns the width of the widest cell in each column.
func columnWidths(rows [][]Cell) (widths []int) {
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], widest(cell.wrapped(math.MaxInt)))
		}
	}
	return widths
}

// narrow reduces the widths until the table fits into the room. Each step narrows the column for which that costs least.
func narrow(rows [][]Cell, widths []int, room int) {
	total := len(gap) * (len(widths) - 1)
	for i := range widths {
		widths[i] = min(widths[i], max(room, narrowestColumn))
		total += widths[i]
	}
	for ; total > room; total-- {
		best, least := -1, math.MaxInt
		for i := range widths {
			if widths[i] <= narrowestColumn {
				continue
			}
			widths[i]--
			cost := layoutCost(rows, widths)
			widths[i]++
			if cost < least || cost == least && widths[i] > widths[best] {
				best, least = i, cost
			}
		}
		if best < 0 {
			return
		}
		widths[best]--
	}
}

// layoutCost returns the number of lines of a table, and adds a penalty for each letter that breaks a word.
func layoutCost(rows [][]Cell, widths []int) (cost int) {
	for _, row := range rows {
		height := 0
		for i, cell := range row {
			lines := cell.wrapped(widths[i])
			height = max(height, len(lines))
			cost += brokenWordCost * max(0, widest(lines)-widths[i])
		}
		cost += height
	}
	return cost
}

// rowLines returns a line for each line of the highest cell. It breaks the words that are too long for their column.
func rowLines(s Screen, row []Cell, widths []int) (lines []string) {
	start := 0
	for i, cell := range row {
		n := 0
		for _, line := range cell.wrapped(widths[i]) {
			for part := range slices.Chunk([]rune(pad(line, 1)), max(1, widths[i])) {
				if n == len(lines) {
					lines = append(lines, "")
				}
				lines[n] = strings.TrimRight(pad(lines[n], start)+s.paint(cell.Tone, strings.TrimRight(string(part), " ")), " ")
				n++
			}
		}
		start += widths[i] + len(gap)
	}
	return lines
}

func (t Table) markdown() string {
	if len(t.Rows) == 0 {
		return ""
	}
	framed := func(c Cell) string { return " " + c.markdown() + " |" }
	line := func(row []Cell) string { return "|" + joinEach(row, framed, "") }
	head := make([]Cell, max(len(t.Head), len(t.Rows[0])))
	copy(head, Cells(t.Head...))
	rule := strings.Repeat("|---", len(head)) + "|"
	return line(head) + "\n" + rule + "\n" + joinEach(t.Rows, line, "\n")
}

func (c Cell) markdown() string {
	text := escapeMarkdown(c.Text)
	if c.Badge {
		text = c.Tone.mark() + text
	} else if c.Tone == Bad && text != "" {
		text = "**" + text + "**"
	}
	return join("<br>", text, joinEach(c.Notes, Cell.markdown, "<br>"))
}

func (t Table) html() string {
	if len(t.Rows) == 0 {
		return ""
	}
	title := func(text string) string { return `<th scope="col">` + escapeHTML(phrase.Capital(text)) + "</th>" }
	head := element("thead", "", element("tr", "", joinEach(t.Head, title, "")))
	table := element("table", class(Tone(t.Class)), head+element("tbody", "", joinEach(t.Rows, t.rowHTML, "\n")))
	return element("div", ` class="card scroll" tabindex="0"`, table)
}

func (t Table) rowHTML(cells []Cell) string {
	var b strings.Builder
	for i, cell := range cells {
		tag, attributes := "td", class(cell.background())
		switch {
		case cell.Heading && len(cells) == 1:
			tag, attributes = "th", attributes+` colspan="100"`
		case cell.Heading:
			tag = "th"
		case i < len(t.Head): // a narrow page shows the title in each cell
			attributes += ` data-column="` + escapeHTML(t.Head[i]) + `"`
		}
		b.WriteString("<" + tag + attributes + ">" + cell.html() + "</" + tag + ">")
	}
	return element("tr", "", b.String())
}

// background returns the tone of a whole cell. A badge has its own.
func (c Cell) background() Tone {
	if c.Badge {
		return ""
	}
	return c.Tone
}

func (c Cell) html() string {
	text := escapeHTML(c.Text)
	if c.Badge {
		text = badge(c.Tone, c.Text)
	}
	note := func(n Cell) string { return element("div", class(n.background()), n.html()) }
	text = link(c.Link, text) + joinEach(c.Notes, note, "")
	if c.Bar > 0 {
		text += fmt.Sprintf(`<i style="width:%d%%"></i>`, c.Bar)
	}
	return text
}
