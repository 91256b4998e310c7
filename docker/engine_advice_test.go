package docker

import (
	"errors"
	"strings"
	"testing"
)

func TestAUserOutsideTheGroupIsNotToldToStartDocker(t *testing.T) {
	t.Parallel()
	refused := errors.New("permission denied while trying to connect to the docker API at unix:///var/run/docker.sock")
	advice := noEngine(refused).Error()
	if !strings.Contains(advice, "usermod -aG docker") || strings.Contains(advice, "start Docker") {
		t.Error(advice)
	}
}

func TestAUserWithoutDockerIsToldToInstallIt(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if advice := noEngine(errors.New("no such file")).Error(); !strings.Contains(advice, "install Docker (https://") {
		t.Error(advice)
	}
}
