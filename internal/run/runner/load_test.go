package runner_test

import (
	"errors"
	"testing"
	"time"
)

func TestRealRunRecordsTheLoad(t *testing.T) {
	t.Parallel()
	res, folder, err := inVirtualTime(t, &memory{latency: time.Millisecond}, nil)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := folder.Test()
	if err != nil || stored.Load == nil || res.Load == nil || *res.Load != *stored.Load {
		t.Errorf("test.json has %+v, and the results %+v; %v", stored.Load, res.Load, err)
	}
}

func TestASlowStartRecordsTheLoad(t *testing.T) {
	t.Parallel()
	if res, _, err := inVirtualTime(t, &memory{mute: true}, nil); err == nil || res.Load == nil {
		t.Errorf("slow nodes: got the load %+v, and the error %v", res.Load, err)
	}
	if res, _, _ := inVirtualTime(t, &memory{upErr: errors.New("no engine")}, nil); res.Load != nil {
		t.Errorf("no load explains a missing engine, but got %+v", res.Load)
	}
}
