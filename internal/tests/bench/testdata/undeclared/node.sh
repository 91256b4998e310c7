# node.sh NAME NODES FLAGS... runs a node of the Raft store in FAULTLINE_BIN. NODES is like n1=ADDRESS,n2=ADDRESS.
name=$1 nodes=$2
shift 2
IFS=,
for node in $nodes; do
	[ "${node%%=*}" = "$name" ] || set -- "$@" --peer "$node"
done
exec "$FAULTLINE_BIN" node raft --name "$name" "$@"
