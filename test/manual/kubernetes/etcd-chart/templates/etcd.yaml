apiVersion: v1
kind: Secret
metadata: { name: my-etcd }
stringData: { etcd-root-password: secret }
---
apiVersion: v1
kind: Service
metadata: { name: my-etcd-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: etcd }
---
apiVersion: v1
kind: Service
metadata: { name: my-etcd }
spec:
  ports: [{ port: 2379 }]
  selector: { app.kubernetes.io/name: etcd }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: my-etcd }
spec:
  replicas: 3
  serviceName: my-etcd-headless
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: etcd } }
  template:
    metadata: { labels: { app.kubernetes.io/name: etcd } }
    spec:
      securityContext:
        fsGroup: 1001
        runAsUser: 1001
        runAsGroup: 1001
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: etcd
          image: localhost/etcd:manual-test
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: DOMAIN, value: 'my-etcd-headless.{{ .Release.Namespace }}.svc.cluster.local' }
          command:
            - /etcd
            - --name=$(POD)
            - --data-dir=/bitnami/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=my-etcd-0=http://my-etcd-0.$(DOMAIN):2380,my-etcd-1=http://my-etcd-1.$(DOMAIN):2380,my-etcd-2=http://my-etcd-2.$(DOMAIN):2380
          readinessProbe: { httpGet: { path: /readyz, port: 2379 }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /bitnami/etcd }]
  volumeClaimTemplates:
    # As with a CSI driver, fsGroup applies to this type. It does not to kind's default, hostPath.
    - metadata: { name: data, annotations: { volumeType: local } }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Gi } } }
