package model_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
)

// The model cannot append numbers, which is no fault of the system.
func TestKVAppendsOnlyStrings(t *testing.T) {
	h, err := checkertest.Parse("p0 append 1 |-|")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := model.KV().New(h).Decode(0); err == nil {
		t.Error("got no error")
	}
}
