package command

import (
	"context"
	"encoding/json"
	"io"
	"strings"

	"github.com/faultline-dev/faultline"
)

// This file has what the packages for pytest, Node.js and JUnit need from `hunt --caller`.

// untilEnd returns a context that ends with an input. The caller keeps that open, so even a caller that is
// killed stops its hunt. The reading ends with this process.
func untilEnd(ctx context.Context, input io.Reader) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, input) // an error is an end too
	}()
	return ctx
}

// answerCaller prints the summary as JSON, with the text for the failure of a test.
func answerCaller(w io.Writer, s faultline.Hunt) error {
	var text strings.Builder
	if err := s.WriteText(&text); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(struct {
		faultline.Hunt

		Text string `json:"text"`
	}{s, text.String()})
}
