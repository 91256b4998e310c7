# The store of examples/anystore, with the fields that say what it promises.
name: promising
nodes:
  command: [python3, -BS, store.py, --name, "{{.Node}}", --listen, "{{.Listen.http}}", --nodes, "{{.Nodes.http}}",
    --data, "{{.Data}}", --reads, local]
  ports: {http: 8080}
client:
  command: [python3, -BS, client.py]
ready: {http: /keys/ready}
promise: {default: linearizable, queue: at-least-once}
survives: [partition, kill]
failover: never
erase: 1
errors:
  ConnectionRefusedError: fail
  no answer from the primary: unknown
