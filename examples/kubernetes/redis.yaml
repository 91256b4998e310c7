# Redis with Sentinel: three pods that rely on replication, without persistent volumes.
#
# This setup loses acknowledged writes. Kubernetes replaces the primary's pod before the sentinels
# begin a fail-over. The new primary is empty, and the replicas copy it. The documentation of Redis
# warns of this in "Safety of replication when master has persistence turned off".
apiVersion: v1
kind: Service
metadata: {name: redis}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: redis}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  serviceName: redis
  replicas: 3
  selector:
    matchLabels: {app: redis}
  template:
    metadata:
      labels: {app: redis}
    spec:
      volumes: [{name: data, emptyDir: {}}]
      initContainers:
        - name: configure
          image: &image redis:7.0.15
          volumeMounts: &mounts [{name: data, mountPath: /data}]
          command:
            - sh
            - -c
            - |
              self=$(hostname).redis primary=redis-0.redis
              for i in 0 1 2; do
                known=$(timeout 1 redis-cli -h redis-$i.redis -p 26379 sentinel get-master-addr-by-name faultline | head -n 1)
                primary=${known:-$primary}
              done
              cat >/data/redis.conf <<END
              dir /data
              protected-mode no
              appendonly yes
              repl-diskless-sync-delay 0
              repl-timeout 15
              replica-announce-ip $self
              END
              [ $self = $primary ] || echo "replicaof $primary 6379" >>/data/redis.conf
              cat >/data/sentinel.conf <<END
              sentinel myid $(hostname | sha1sum | head -c 40)
              sentinel resolve-hostnames yes
              sentinel announce-hostnames yes
              sentinel announce-ip $self
              sentinel monitor faultline $primary 6379 2
              END
      containers:
        - name: redis
          image: *image
          command: [redis-server, /data/redis.conf]
          volumeMounts: *mounts
        - name: sentinel
          image: *image
          command: [redis-server, /data/sentinel.conf, --sentinel]
          volumeMounts: *mounts
