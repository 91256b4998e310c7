package main

import (
	"io"
	"strings"
	"testing"
)

func TestEachRowShowsItsWorstVariant(t *testing.T) {
	const output = `BenchmarkSearch
figure: {"Row":"search","Unit":"x-porcupine","Limit":10,"Measured":30,"Minimum":true}
figure: {"Row":"search","Unit":"MB","Limit":1000,"Measured":1500}
BenchmarkSearch/kv-2	figure: {"Row":"search","Unit":"x-porcupine","Limit":10,"Measured":12.5,"Minimum":true}
figure: {"Row":"search","Unit":"MB","Limit":1000,"Measured":20}
`
	const want = `
what    unit         limit   measured  margin
search  x-porcupine  ≥ 10    12.5      25 %
search  MB           ≤ 1000  1500      MISSED
`
	rows, err := collect(strings.NewReader(output), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	if err := writeTable(&table, rows); err != nil || table.String() != want {
		t.Errorf("got %s%v", &table, err)
	}
	if writeTable(io.Discard, nil) == nil {
		t.Error("a run without figures has passed")
	}
}
