{{- define "labels" -}}
app.kubernetes.io/name: etcd
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: etcd
{{- end }}
{{- $hasTls := .Values.auth.client.secureTransport }}
{{- $members := .Values.replicaCount | int }}
{{- $scheme := $hasTls | ternary "https" "http" }}
{{- $domain := printf "my-etcd-headless.%s.svc.cluster.local" .Release.Namespace }}
apiVersion: v1
kind: Secret
metadata: { name: my-etcd }
stringData: { etcd-root-password: secret }
---
apiVersion: v1
kind: Secret
metadata: { name: my-etcd-jwt-token }
stringData:
  jwt-token.pem: {{ genPrivateKey "rsa" | quote }}
---
apiVersion: v1
kind: Service
metadata: { name: my-etcd-headless }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
  selector: {{- include "labels" . | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata: { name: my-etcd }
spec:
  ports:
    - { name: client, port: 2379, targetPort: client }
    - { name: peer, port: 2380, targetPort: peer }
  selector: {{- include "labels" . | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: my-etcd }
spec:
  minAvailable: 51%
  selector:
    matchLabels: {{- include "labels" . | nindent 6 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: my-etcd }
spec:
  podSelector:
    matchLabels: {{- include "labels" . | nindent 6 }}
  ingress:
    - ports: [{ port: 2379 }, { port: 9090 }]
    - ports: [{ port: 2380 }]
      from:
        - podSelector:
            matchLabels: {{- include "labels" . | nindent 14 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: my-etcd }
spec:
  replicas: {{ $members }}
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete }
  serviceName: my-etcd-headless
  podManagementPolicy: Parallel
  # Bitnami's readiness probe starts only after a minute.
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "labels" . | nindent 8 }}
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
          command: [/etcd]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          env:
            - { name: ETCD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ETCD_DATA_DIR, value: /bitnami/etcd/data }
            - name: ETCD_ROOT_PASSWORD
              valueFrom: { secretKeyRef: { name: my-etcd, key: etcd-root-password } }
            - name: ETCD_AUTH_TOKEN
              value: jwt,priv-key=/token/jwt-token.pem,sign-method=RS256,ttl=30m
            # All nodes share one machine, where starting pods can stall the leader.
            - { name: ETCD_HEARTBEAT_INTERVAL, value: '500' }
            - { name: ETCD_ELECTION_TIMEOUT, value: '5000' }
            - { name: ETCD_BCRYPT_COST, value: '4' }
            - { name: ETCD_LISTEN_METRICS_URLS, value: 'http://0.0.0.0:9090' }
            - { name: ETCD_LISTEN_CLIENT_URLS, value: '{{ $scheme }}://0.0.0.0:2379' }
            - { name: ETCD_LISTEN_PEER_URLS, value: '{{ $scheme }}://0.0.0.0:2380' }
            - name: ETCD_ADVERTISE_CLIENT_URLS
              value: {{ $scheme }}://$(ETCD_NAME).{{ $domain }}:2379
            - name: ETCD_INITIAL_ADVERTISE_PEER_URLS
              value: {{ $scheme }}://$(ETCD_NAME).{{ $domain }}:2380
            {{- $urls := list }}
            {{- range until $members }}
            {{- $url := printf "%s://my-etcd-%d.%s:2380" $scheme . $domain }}
            {{- $urls = append $urls (printf "my-etcd-%d=%s" . $url) }}
            {{- end }}
            - { name: ETCD_INITIAL_CLUSTER, value: '{{ join "," $urls }}' }
            {{- if $hasTls }}
            - { name: ETCD_CERT_FILE, value: /server/tls.crt }
            - { name: ETCD_KEY_FILE, value: /server/tls.key }
            - { name: ETCD_TRUSTED_CA_FILE, value: /server/ca.crt }
            - { name: ETCD_CLIENT_CERT_AUTH, value: 'true' }
            - { name: ETCD_PEER_CERT_FILE, value: /peer/tls.crt }
            - { name: ETCD_PEER_KEY_FILE, value: /peer/tls.key }
            - { name: ETCD_PEER_TRUSTED_CA_FILE, value: /peer/ca.crt }
            - { name: ETCD_PEER_CLIENT_CERT_AUTH, value: 'true' }
            {{- end }}
          readinessProbe:
            { httpGet: { path: /readyz, port: 9090 }, periodSeconds: 2, timeoutSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /bitnami/etcd }
            - { name: token, mountPath: /token }
            {{- if $hasTls }}
            - { name: server, mountPath: /server }
            - { name: peer, mountPath: /peer }
            {{- end }}
      volumes:
        - { name: token, secret: { secretName: my-etcd-jwt-token } }
        {{- if $hasTls }}
        - { name: server, secret: { secretName: own-server } }
        - { name: peer, secret: { secretName: own-peer } }
        {{- end }}
  volumeClaimTemplates:
    # As with a CSI driver, fsGroup applies to this type. It does not to kind's default, hostPath.
    - metadata: { name: data, annotations: { volumeType: local } }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 8Gi } } }
