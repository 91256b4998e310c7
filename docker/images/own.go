package images

import (
	"context"
	"runtime"
)

// Own returns the name that Builder.Ensure gives to the image of this build of faultline, for this
// machine's architecture. It needs no engine.
func Own(ctx context.Context) (string, error) {
	path, err := Program(ctx, runtime.GOARCH, nil)
	if err != nil {
		return "", err
	}
	key, err := fileKey(path)
	return Self + ":" + key, err
}
