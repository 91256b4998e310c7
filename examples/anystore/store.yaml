# This file tells faultline how to test a store: faultline run --system ./store.yaml
# docs/reference/system-files.md in faultline's repository explains all fields.
name: mystore

nodes:
  # How a node is started. Faultline replaces what is in double braces, for each node: its name, the
  # address on which it must listen, the names and addresses of all nodes, and a folder for its data.
  command: [python3, store.py, --name, "{{.Node}}", --listen, "{{.Listen.http}}", --nodes, "{{.Nodes.http}}",
    --data, "{{.Data}}", --reads, "{{.Options.reads}}"]
  # Clients use the first port. The numbers only matter in containers.
  ports: {http: 8080}
  # For --on docker: an image with these Debian packages and the files beside this one.
  packages: [python3]
  # image: mystore:latest     # or an image of your own

client:
  # This program performs the operations. It is started once for each session with a node.
  command: [python3, client.py]

# Options of your own, with their defaults. Change them with --opt reads=primary
options: {reads: local}

# A node responds as soon as this request succeeds. Without it, accepting a connection is enough.
ready: {http: /keys/ready}
