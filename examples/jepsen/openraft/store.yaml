# Registers on HashiCorp's Raft library. Its nodes store each other's addresses, so they run in containers.
name: hashicorp-raft
nodes:
  packages: []
  command: [bin/server, "{{.Files}}/node.conf"]
  once: {first: [bootstrap]}
  erased: []
  ports: {http: 8080, raft: 9090}
  files:
    node.conf: |
      id {{.Node}}
      http {{.Listen.http}}
      raft {{.Advertise.raft}}
      data {{.Data}}
      heartbeat {{.Options.heartbeat}}
      snapshot-after {{.Options.snapshot-after}}
      voter {{.EachNode}}={{.Each.raft}}
options:
  heartbeat: {default: 500ms, rounds: 200ms}
  snapshot-after: {default: 100, range: 10..10000}
client:
  follow: [421]  # a follower refuses before it does anything
  http:
    read: {request: "POST /read/{{.Key}}", means: {"": null}}
    write: {request: "POST /write/{{.Key}}", body: "{{.Value}}"}
    cas: {request: "POST /cas/{{.Key}}", body: "{{.New}}", headers: {If-Match: "{{.Old}}"}}
    local-read: {request: "GET /keys/{{.Key}}", means: {"": null}}
leader: {command: [bin/server, leader, "{{.Nodes.http}}"]}
members:
  list: {request: GET /members}
  remove: {request: "DELETE /members/{{.Member}}"}
  add: {request: "PUT /members/{{.Member}}", body: "{{.MemberAddress.raft}}"}
  rejoin: erased
progress: majority
failover: 3s
paths:
  snapshot: {log: Installed remote snapshot, never: no node caught up from a snapshot}
