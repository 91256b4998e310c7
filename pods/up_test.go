package pods_test

import "github.com/faultline-dev/faultline/docker/dockertest"

var up, upDisks = dockertest.Up, dockertest.UpDisks
