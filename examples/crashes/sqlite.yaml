# SQLite with synchronous=EXTRA. See README.md.
name: sqlite
nodes:
  command: [./crashes, -listen, "{{.Listen.http}}", -data, "{{.Data}}", -sqlite, "{{.Options.journal}}"]
  ports: {http: 8080}
  count: 1
  packages: [sqlite3]
options: {journal: delete} # SQLite's journal_mode
client:
  http:
    read: {request: "GET /registers/{{.Key}}"}
    write: {request: "PUT /registers/{{.Key}}/{{.Value}}"}
    cas: {request: "PUT /registers/{{.Key}}/{{.New}}/if/{{.Old}}"}
    elements: {request: "GET /sets/{{.Key}}"}
    contains: {request: "GET /sets/{{.Key}}/{{.Value}}"}
    add: {request: "PUT /sets/{{.Key}}/{{.Value}}"}
    remove: {request: "DELETE /sets/{{.Key}}/{{.Value}}"}
ready: {http: /registers/ready}
promise: linearizable
