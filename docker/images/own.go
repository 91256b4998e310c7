package images

import (
	"context"
	"runtime"
)

// Own returns the tag of the image that contains this faultline build, for this machine's
// architecture. It does not contact the engine.
func Own(ctx context.Context) (string, error) {
	path, err := Program(ctx, runtime.GOARCH, nil)
	if err != nil {
		return "", err
	}
	key, err := fileKey(path)
	return Self + ":" + key, err
}
