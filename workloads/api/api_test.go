package api_test

import (
	"testing"

	"github.com/faultline-dev/faultline/reference"
)

func TestReference(t *testing.T) { reference.Test(t, "api") }
