package reports

import (
	"bufio"
	"compress/flate"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// maxEmbedded is the maximum number of operations in index.html. The workloads share it equally. If a history
// is longer, the page contains only the operations around its first anomaly.
const maxEmbedded = 1_250_000

// The timeline shortens long values, such as the polls of a log, so that a report stays small enough to send. The
// operations share valueBytes equally, but each value may have shortValue bytes, which fill a few lines of its details.
const valueBytes, shortValue = 8 << 20, 200

// maxInt is the limit for integers that are stored directly in the columns. Larger integers could
// lose precision in JavaScript.
const maxInt = 1 << 48

// Each value in a column is encoded as an integer. Codes below codeFirst stand for fixed values.
// All other codes have the form codeFirst + payload<<2 + type.
const (
	codeNone = iota
	codeNil
	codeFalse
	codeTrue
	codeSame // the completion has the same value as the invocation
	codeFirst

	codeInt   = 0 // an integer: 0, -1, 1, -2, … have the codes 0, 1, 2, 3, …
	codePair  = 1 // a pair, whose two values follow
	codeOther = 2 // index into meta.others
)

// meta is the metadata that viewer.js needs to decode the columns.
type meta struct {
	N           int           `json:"n"`
	Left        int           `json:"left"` // number of operations that are not embedded
	Length      int64         `json:"length"`
	From        int64         `json:"from"`
	Concurrency int           `json:"concurrency"`
	Fs          []string      `json:"fs"`
	Keys        []string      `json:"keys"`
	Nodes       []string      `json:"nodes"`
	Texts       []string      `json:"texts"`  // errors and forms
	Others      []string      `json:"others"` // other values, as JSON
	Faults      []metaFault   `json:"faults"`
	Anomalies   []metaAnomaly `json:"anomalies"`
}

type metaFault struct {
	Text  string `json:"text"`
	Start int64  `json:"start"`
	End   int64  `json:"end"`
	Color int    `json:"color"`
}

type metaAnomaly struct {
	No   int    `json:"no"`
	Name string `json:"name"`
	Key  string `json:"key"`
	Ops  []int  `json:"ops"` // indices of the operations' invocations
}

// columnWriter writes operations column by column. Numbers have a variable length (varint).
type columnWriter struct {
	h        *history.History
	from, to int
	w        *bufio.Writer
	buf      [binary.MaxVarintLen64]byte
	others   map[history.Value]uint64
	texts    map[string]uint64
	meta     *meta
	err      error
}

// writeColumns writes the operations of each workload into the page: the columns, and their description.
func writeColumns(out io.Writer, workloads []*pageWorkload) error {
	for _, p := range workloads {
		h := p.src.History
		from, to := embeddedRange(h, p.R, maxEmbedded/len(workloads))
		m := newMeta(p, from, to)
		c := &columnWriter{h: h, from: from, to: to, others: map[history.Value]uint64{}, texts: map[string]uint64{}, meta: m}
		attributes := fmt.Sprintf(`class="columns" data-workload="%s" data-prefix="%s"`, html.EscapeString(p.Name), html.EscapeString(p.Prefix))
		if err := writePacked(out, attributes, c.write); err != nil {
			return err
		}
		if err := writePacked(out, `class="meta"`, func(w io.Writer) error { return json.NewEncoder(w).Encode(m) }); err != nil {
			return err
		}
	}
	return nil
}

// writePacked writes a script element of a type that browsers do not execute.
func writePacked(out io.Writer, attributes string, fill func(io.Writer) error) error {
	_, opened := fmt.Fprintf(out, `<script type="text/plain" %s>`, attributes)
	packed := pack(out, fill)
	_, closed := io.WriteString(out, "</script>\n")
	return errors.Join(opened, packed, closed)
}

// pack compresses what fill writes, and writes it in base64. The function unpack in viewer.js reverses that.
func pack(out io.Writer, fill func(io.Writer) error) error {
	b64 := base64.NewEncoder(base64.StdEncoding, out)
	z, _ := compressors.Get().(*flate.Writer)
	defer compressors.Put(z)
	z.Reset(b64)
	return errors.Join(fill(z), z.Close(), b64.Close())
}

// compressors are reused, since each has a megabyte, and a page needs several.
var compressors = sync.Pool{New: func() any { //nolint:gochecknoglobals // holds no state
	z, _ := flate.NewWriter(nil, flate.DefaultCompression) // it fails only for an unknown level
	return z
}}

func (c *columnWriter) write(w io.Writer) error {
	c.w = bufio.NewWriterSize(w, 1<<16)
	c.columns()
	return errors.Join(c.err, c.w.Flush())
}

// embeddedRange returns the range of operations to store in the page, which has room for the given number.
func embeddedRange(h *history.History, r rundir.Results, room int) (from, to int) {
	n := h.Len()
	if n <= room {
		return 0, n
	}
	if ops := verdict.LeadAnomaly(r).Ops; len(ops) > 0 {
		if at := h.At(ops[0]); at > 0 {
			from = min(max(0, at-room/2), n-room)
		}
	}
	return from, from + room
}

// maxMetaFaults and maxMetaAnomalies are the maximum numbers of faults and anomalies that the
// timeline marks.
const (
	maxMetaFaults    = 5000
	maxMetaAnomalies = 1000
)

func newMeta(p *pageWorkload, from, to int) *meta {
	h := p.src.History
	m := &meta{
		N: to - from, Left: h.Len() - (to - from), Length: int64(p.length), Concurrency: p.R.Concurrency,
		Fs: h.Fs(), Keys: h.Keys(), Nodes: h.Nodes(), Texts: []string{""}, Others: []string{}, Faults: []metaFault{}, Anomalies: []metaAnomaly{},
	}
	if m.Left > 0 {
		m.From = int64(h.Invoke(from))
		m.Length = int64(h.Invoke(to - 1))
	}
	for _, f := range p.R.Faults[:min(len(p.R.Faults), maxMetaFaults)] {
		end := f.End
		if end == 0 {
			end = p.length
		}
		m.Faults = append(m.Faults, metaFault{faultWords(f), int64(f.Start), int64(end), p.colors[f.Fault]})
	}
	for i, a := range p.R.Anomalies[:min(len(p.R.Anomalies), maxMetaAnomalies)] {
		m.Anomalies = append(m.Anomalies, metaAnomaly{i + 1, a.Name, a.Key, append([]int{}, a.Ops...)})
	}
	return m
}

func (c *columnWriter) uint(n uint64) {
	if c.err == nil {
		_, c.err = c.w.Write(c.buf[:binary.PutUvarint(c.buf[:], n)])
	}
}

func zigzag(n int64) uint64 { return uint64(n<<1) ^ uint64(n>>63) } //nolint:gosec // converts the bits, not the value

func (c *columnWriter) column(of func(i int)) {
	for i := c.from; i < c.to && c.err == nil; i++ {
		of(i)
	}
}

// columns writes all columns. viewer.js reads them in the same order.
func (c *columnWriter) columns() {
	h := c.h
	var last time.Duration
	c.column(func(i int) { // time since the previous invocation
		c.uint(uint64(h.Invoke(i) - last)) //nolint:gosec // times do not run backwards
		last = h.Invoke(i)
	})
	c.column(func(i int) { // duration + 1; 0 if the operation never completed
		if d := h.Done(i); d == history.Forever {
			c.uint(0)
		} else {
			c.uint(uint64(d-h.Invoke(i)) + 1) //nolint:gosec // a completion follows its invocation
		}
	})
	c.column(func(i int) { c.uint(uint64(h.Process(i))) })                     //nolint:gosec // client process numbers are not negative
	c.column(func(i int) { c.uint(uint64(h.FID(i)<<2 | outcome(h.Type(i)))) }) //nolint:gosec // small
	c.column(func(i int) { c.uint(uint64(h.KeyID(i))) })                       //nolint:gosec // small
	c.column(func(i int) { c.uint(uint64(h.ServerID(i))) })                    //nolint:gosec // small
	c.column(func(i int) { c.uint(uint64(h.NodeID(i))) })                      //nolint:gosec // small
	c.column(func(i int) { c.value(h.In(i)) })
	c.column(c.out)
	at := 0
	c.column(func(i int) { // difference to the previous invocation's index
		c.uint(uint64(h.Index(i) - at)) //nolint:gosec // ascending
		at = h.Index(i)
	})
	c.column(func(i int) { c.uint(uint64(max(0, h.Ret(i)-h.Index(i)))) }) //nolint:gosec // not negative
	c.versions()
	c.column(func(i int) { c.uint(c.textID(h.Error(i))) })
	c.column(func(i int) { c.uint(c.textID(h.Form(i))) })
	c.column(func(i int) { c.value(h.Observed(i)) })
}

func (c *columnWriter) out(i int) {
	in, out := c.h.In(i), c.h.Out(i)
	if out == in && !out.IsPair() || out.IsPair() && in.IsPair() && c.samePair(in, out) {
		c.uint(codeSame)
		return
	}
	c.value(out)
}

func (c *columnWriter) samePair(a, b history.Value) bool {
	a1, a2 := c.h.Pair(a)
	b1, b2 := c.h.Pair(b)
	return a1 == b1 && a2 == b2 && !a1.IsPair() && !a2.IsPair()
}

func (c *columnWriter) versions() {
	var last int64
	c.column(func(i int) {
		v := c.h.Version(i)
		if v == 0 {
			c.uint(0)
			return
		}
		c.uint(zigzag(v-last) + 1)
		last = v
	})
}

func (c *columnWriter) textID(s string) uint64 {
	if s == "" {
		return 0
	}
	id, ok := c.texts[s]
	if !ok {
		id = uint64(len(c.meta.Texts))
		c.texts[s] = id
		c.meta.Texts = append(c.meta.Texts, s)
	}
	return id
}

func (c *columnWriter) value(v history.Value) {
	switch v {
	case history.None:
		c.uint(codeNone)
		return
	case history.Nil:
		c.uint(codeNil)
		return
	case history.False:
		c.uint(codeFalse)
		return
	case history.True:
		c.uint(codeTrue)
		return
	}
	if n, ok := v.IsInt(); ok && n < maxInt && n > -maxInt {
		c.uint(zigzag(n)<<2 + codeFirst + codeInt)
		return
	}
	if v.IsPair() {
		a, b := c.h.Pair(v)
		c.uint(codeFirst + codePair)
		c.value(a)
		c.value(b)
		return
	}
	id, ok := c.others[v]
	if !ok {
		id = uint64(len(c.meta.Others))
		c.others[v] = id
		text := valueJSON(c.h.Go(v))
		if room := max(shortValue, valueBytes/(c.to-c.from)); len(text) > room {
			text = strings.ToValidUTF8(text[:room], "") + "… (the rest is in the history's file)"
		}
		c.meta.Others = append(c.meta.Others, text)
	}
	c.uint(id<<2 + codeFirst + codeOther)
}

// valueJSON returns v as it appears in the history file.
func valueJSON(v any) string {
	const before = `{"index":0,"time":0,"process":0,"type":"invoke","f":"f","value":`
	b, err := history.AppendJSON(nil, history.Event{F: "f", Value: v})
	if err != nil || len(b) <= len(before) {
		return "null"
	}
	return string(b[len(before) : len(b)-1])
}
