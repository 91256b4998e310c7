//go:build !short

package packages_test

import (
	"runtime"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// These tests pack a script in place of the command, so they need no Docker.

// pack builds a development package in ./dist. The number of the build is also its time.
func (p project) pack(number, platform, kind string) {
	p.t.Helper()
	p.passes(`sed s/NUMBER/` + number + `/ "$DATA/command.sh" >command
		cp command faultline-linux-amd64; cp command faultline-linux-arm64
		SOURCE_DATE_EPOCH=170000000` + number + ` VERSION=1.2.3-dev "$PACK" dist ` + platform + ` ./command ` + kind)
}

func TestIntegrationInstallWheel(t *testing.T) {
	scope.Nightly(t)
	p := emptyProject(t)
	const install = ".venv/bin/pip install -q dist/faultline_hunt-1.2.3.dev*.whl"
	p.pack("1", "$PLATFORM", "wheel")
	p.passes("python3 -m venv .venv; " + install + " pytest pytest-xdist; rm -r dist")
	p.pack("2", "$PLATFORM", "wheel")
	p.passes(install+"; .venv/bin/faultline", "build 2")

	p.passes(`printf 'import faultline\ndef test_a(): faultline.hunt("true", system="redis")\n' >test_a.py`)
	for _, flags := range []string{"-W error", "-n 1"} {
		p.passes(".venv/bin/pytest "+flags, progress, "faultline: gaps of test_a.py::test_a", "Not tested: timers.")
	}
	p.passes(`.venv/bin/python -c 'import test_a; test_a.test_a()'`, progress, "[faultline] Not tested: timers.")
	p.passes(`echo 'copied = True' >faultline.py
		printf 'import faultline\ndef test_a(): assert faultline.copied\n' >test_a.py
		.venv/bin/python -m pytest`, "1 passed")
}

func TestIntegrationInstallNpmPackage(t *testing.T) {
	scope.Nightly(t)
	p := emptyProject(t)
	t.Setenv("npm_config_audit", "false")
	const install = "npm install --save-dev ./dist/faultline-*.tgz"
	other := map[string]string{"linux": "darwin", "darwin": "linux"}[runtime.GOOS]

	p.pack("1", other+"/arm64", "npm")
	p.passes(`echo '{}' >package.json; cp "$DATA/vouchers.test.mjs" .; ` + install)
	missing := "npm install --save-optional ./faultline_npm_1.2.3-dev.1700000001_" + runtime.GOOS
	p.fails("npm ci; node_modules/.bin/faultline", missing)
	p.fails("node --test", missing)

	// The project is set up on the other platform, and then installed on this one.
	p.passes("rm -r dist")
	p.pack("2", other+"/arm64", "npm")
	p.pack("2", "$PLATFORM", "npm")
	p.passes(install + " --os " + other + " --cpu arm64; test -d node_modules/faultline-" + other + "-arm64")
	p.passes("npm ci; node_modules/.bin/faultline", "build 2")
	p.passes("node --test", progress, "[faultline] Not tested: timers.")

	p.passes("rm -r dist")
	p.pack("3", "$PLATFORM", "npm")
	p.passes(install+"; npm ci; node_modules/.bin/faultline", "build 3")
}
