# A store that is correct, unless --opt mistake=NAME plants a mistake. See README.md.
name: small-store
nodes:
  command: [./crashes, -listen, "{{.Listen.http}}", -data, "{{.Data}}", -mistake, "{{.Options.mistake}}"]
  ports: {http: 8080}
  count: 1
  packages: [busybox-static]
options: {mistake: none} # not a list, so that hunts do not vary it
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
