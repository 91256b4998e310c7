package clientprogram

import (
	"strings"
	"testing"
)

func TestLogLineInJSONIsQuoted(t *testing.T) {
	_, err := parseAnswer([]byte(`{"level":"info","msg":"redeeming"}`), 1)
	if err == nil || !strings.Contains(err.Error(), "redeeming") || !strings.Contains(err.Error(), "standard error") {
		t.Errorf("got %v", err)
	}
}
