# dqlite from Debian. The nodes advertise their IP addresses, so they run in containers.
name: dqlite
nodes:
  packages: [go-dqlite]
  command: [sh, -c, 'exec dqlite-demo --db "$(hostname -i):9001" "$@"', sh, --api, "{{.Listen.api}}", --dir, "{{.Data}}"]
  start: in-order
  others: [--join, "{{.First.db}}"]
  erased: [--join, "{{.Peers.db}}"]
  ports: {db: 9001, api: 8001}
client:
  command: [.venv/bin/python, client.py]
members:
  list: {exec: [dqlite, -s, "{{.Listen.db}}", demo, .cluster]}
  remove: {exec: [dqlite, -s, "{{.Listen.db}}", demo, ".remove {{.MemberIP}}:9001"]}
  rejoin: erased  # such a node joins by itself
failover: 6s
logs: {failure: Assertion}
