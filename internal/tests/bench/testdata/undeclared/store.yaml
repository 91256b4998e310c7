# The bundled Raft store, as a user would describe it: no leader, no fail-over time, no settings and no maintenance.
name: undeclared
nodes:
  command: [sh, node.sh, "{{.Node}}", "{{.Nodes.peer}}", --listen, "{{.Listen.http}}", --peer-listen, "{{.Listen.peer}}",
    --data, "{{.Data}}", --bug, "{{.Options.planted}}"]
  ports: {http: 7000, peer: 7001}
options: {planted: ""}
client:
  http:
    read: {request: POST /v1/read, body: '{"key": "{{.Key}}"}', value: value}
    write: {request: POST /v1/write, body: '{"key": "{{.Key}}", "value": {{.Value}}}'}
    cas: {request: POST /v1/cas, body: '{"key": "{{.Key}}", "old": {{.Old}}, "new": {{.New}}}', value: ok}
