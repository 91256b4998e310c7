package auto

import (
	"reflect"
	"testing"

	"github.com/faultline-dev/faultline/checker/checkertest"
)

// A set also accepts "write" for "add". If its check stored that, later registers could be taken for sets.
func TestChecksDoNotChangeTheKinds(t *testing.T) {
	t.Parallel()
	h := checkertest.Long(t, func(i int64) (string, any, any) { return "sadd", i, i })
	if _, _, err := Check(t.Context(), h, Options{}); err != nil {
		t.Fatal(err)
	}
	if got, want := kinds(), allKinds(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, expected %v", got, want)
	}
}
