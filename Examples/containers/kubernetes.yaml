# Failover and a mirror for OpenSIPS servers that run on the machines 10.0.0.1 and 10.0.0.2, with host networking.
#
#   kubectl create secret generic gossip --from-file=gossip.keys
#   kubectl label nodes MACHINE-1 MACHINE-2 opensips=yes
#   kubectl apply -f kubernetes.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: failover}
data:
  failover.yaml: |
    cluster: 1
    tags:
      - {name: vip, preference: [1, 2]}
    nodes:
      - {id: 1, ip: 10.0.0.1, bin: "bin:10.0.0.1:5555", mi: "http://127.0.0.1:8888/mi", member: 11, member-port: 5556}
      - {id: 2, ip: 10.0.0.2, bin: "bin:10.0.0.2:5555", mi: "http://127.0.0.1:8888/mi", member: 12, member-port: 5556}
      # The others look the name up again when the pod has a new address.
      - {id: 3, ip: witness.opensips-bin.default.svc.cluster.local}
---
# One failover process beside each server. Its id is that of the machine's address in failover.yaml.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: failover}
spec:
  selector: {matchLabels: {app: failover}}
  template:
    metadata: {labels: {app: failover}}
    spec:
      securityContext: {fsGroup: 65532}
      nodeSelector: {opensips: "yes"}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: failover
          image: opensips-bin
          imagePullPolicy: IfNotPresent
          command: [bash, -c]
          args:
            - |
              id=$(sed -n "s/.*id: \([0-9]*\), ip: $ADDRESS,.*/\1/p" /etc/opensips-bin/failover.yaml)
              exec opensips-bin failover --plan /etc/opensips-bin/failover.yaml --id "$id" \
                  --key-file /run/secrets/gossip/gossip.keys --http "$ADDRESS:8080"
          env: [{name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]
          livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 5}
          volumeMounts:
            - {name: config, mountPath: /etc/opensips-bin}
            - {name: keys, mountPath: /run/secrets/gossip}
      volumes:
        - {name: config, configMap: {name: failover}}
        - {name: keys, secret: {secretName: gossip, defaultMode: 0440}}
---
# Gives the witness a name. Kubernetes updates its address.
apiVersion: v1
kind: Service
metadata: {name: opensips-bin}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: witness}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: witness}
spec:
  replicas: 1
  # Two witnesses with the same id would disturb each other.
  strategy: {type: Recreate}
  selector: {matchLabels: {app: witness}}
  template:
    metadata: {labels: {app: witness}}
    spec:
      securityContext: {fsGroup: 65532}
      hostname: witness
      subdomain: opensips-bin
      containers:
        - name: witness
          image: opensips-bin
          imagePullPolicy: IfNotPresent
          args: [failover, --witness, --plan, /etc/opensips-bin/failover.yaml, --id, "3", --key-file,
            /run/secrets/gossip/gossip.keys]
          volumeMounts:
            - {name: config, mountPath: /etc/opensips-bin}
            - {name: keys, mountPath: /run/secrets/gossip}
      volumes:
        - {name: config, configMap: {name: failover}}
        - {name: keys, secret: {secretName: gossip, defaultMode: 0440}}
---
# OpenSIPS remembers the address of each node, and ignores a node that returns from another one. The mirror therefore takes an id
# that belongs to its address. Servers with a database do not accept new ids: give the mirror host networking and a row there.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: mirror}
spec:
  replicas: 1
  serviceName: mirror
  selector: {matchLabels: {app: mirror}}
  template:
    metadata: {labels: {app: mirror}}
    spec:
      securityContext: {fsGroup: 65532}
      containers:
        - name: mirror
          image: opensips-bin
          imagePullPolicy: IfNotPresent
          command: [bash, -c]
          args:
            - |
              IFS=. read -r _ _ third fourth <<<"$ADDRESS"
              exec opensips-bin mirror --id $((1000 + third * 256 + fourth)) --listen "bin:$ADDRESS:5555" --release 4.0 \
                  --from 1=bin:10.0.0.1:5555 --from 2=bin:10.0.0.2:5555 --to sqlite:/data/mirror.db --http "$ADDRESS:8080"
          env: [{name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          readinessProbe: {httpGet: {path: /healthz, port: 8080}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
