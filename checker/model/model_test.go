package model_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

func TestText(t *testing.T) {
	v := map[string]any{"b": []any{int64(2), nil, map[string]any{}}, "a": "map[x]"}
	h, err := history.Of(history.Event{F: "write", Value: v})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := model.Text(h, h.In(0)), "{a:map[x] b:[2 nothing {}]}"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// The hashes of different elements differ, even if one of them is an empty array.
func TestHash(t *testing.T) {
	t.Parallel()
	seen := map[uint64]any{}
	const start = int64(-0x61c8864680b583eb) // if each hash began with this constant, [] would collide with it
	for _, v := range []any{nil, int64(0), start, "0", "", []any{}, []any{[]any{}}, []any{int64(0)}, []any{nil}, map[string]any{}, []any{map[string]any{}}} {
		hash := model.HashAny(v)
		if other, ok := seen[hash]; ok {
			t.Errorf("%#v and %#v have the same hash", other, v)
		}
		seen[hash] = v
	}
}
