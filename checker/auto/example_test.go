package auto_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/checker/auto"
	"github.com/faultline-dev/faultline/history"
)

func ExampleCheck() {
	h, format, err := history.Decode(strings.NewReader(`
{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
`), "history.edn", "auto")
	if err != nil {
		fmt.Println(err)
		return
	}
	result, _, err := auto.Check(context.Background(), h, auto.Options{Format: format})
	fmt.Println(result.Verdict, result.Reason, err)
	// Output: unknown no read succeeded, so there is nothing to check <nil>
}
