#!/bin/sh
# Lints and type-checks the examples that are not part of faultline's Go module.
set -eu
cd "$(dirname "$0")"
export MAVEN_OPTS="${MAVEN_OPTS:--XX:TieredStopAtLevel=1}"

[ -x .venv/bin/pip ] || python3 -m venv .venv
.venv/bin/pip install -q -r requirements-lint.txt
.venv/bin/ruff check --no-cache .
.venv/bin/ruff check --no-cache --config ruff.toml ../internal/hunt/tests/testdata ../internal/tests/compat/testdata \
	../internal/tools/confirm ../clients/helpers ../internal/tests/packages/testdata \
	../internal/tests/ownmodels/testdata ../internal/tests/usersystems/testdata
.venv/bin/mypy -p faultline -m _faultline_pytest
# Files with the same name need separate calls.
.venv/bin/mypy client/redis/*.py ../clients/helpers/testdata/fake.py libraries/python/[krs]*.py tutorial/*_cache.py mongodb/*.py
.venv/bin/mypy client/zookeeper/*.py
.venv/bin/mypy --no-namespace-packages pysyncobj/*.py # otherwise the folder would hide the library
.venv/bin/mypy client/etcd/*.py
.venv/bin/mypy --follow-imports=silent --allow-untyped-calls ../internal/tools/confirm/zk_links.py \
	../internal/tools/confirm/zookeeper_partitions.py ../internal/tools/confirm/redis_cluster.py \
	../internal/tools/confirm/zookeeper_election.py
.venv/bin/mypy client/postgres/*.py client/operations/*.py
.venv/bin/mypy client/custom/tickets.py jepsen/dqlite/client.py jepsen/s2/streams.py

classes=$(mktemp -d)
trap 'rm -rf "$classes"' EXIT
for folder in client/redis client/zookeeper client/etcd libraries/curator libraries/redisson tutorial; do
	(cd "$folder" && mvn -q -B -DoutputDirectory="$classes/$folder")
	# The libraries' own jars cause the warnings that are turned off.
	javac -J-XX:TieredStopAtLevel=1 -Xlint:all,-classfile,-path -Werror -proc:none -cp "$classes/$folder/*" -d "$classes" \
		client/Faultline.java $(find "$folder" -maxdepth 1 -type f -name '*.java')
done
javac -J-XX:TieredStopAtLevel=1 -Xlint:all,-classfile,-path -Werror -proc:none -cp "$classes/client/redis/*" \
	-d "$classes" ../clients/helpers/java/*.java client/operations/Vouchers.java client/custom/Tickets.java

# A copy keeps node_modules, which contains Go files, out of faultline's module.
cp -RL client "$classes/node"
cp -R ../clients/helpers/node ../clients/helpers/testdata "$classes/node"
mkdir -p "$classes/node/tests/packages" && cp ../internal/tests/packages/testdata/*.mjs "$classes/node/tests/packages"
(cd "$classes/node" && npm install --no-audit --no-fund --ignore-scripts && npm run -s lint)

for module in libraries/go jepsen/openraft/server; do
	go -C "$module" mod tidy -diff
	go -C "$module" vet ./...
done
