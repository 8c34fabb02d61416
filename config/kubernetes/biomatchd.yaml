# biomatchd on Kubernetes: docs/install.md#containers says how to begin.
apiVersion: v1
kind: Service
metadata:
  name: biomatchd
  labels: {app.kubernetes.io/name: biomatchd}
spec:
  # TLS ends in the pod, which asks the caller for a certificate: whatever stands before it passes bytes through.
  type: ClusterIP
  selector: {app.kubernetes.io/name: biomatchd}
  ports:
    - {name: grpc, port: 8443, targetPort: grpc, appProtocol: https}
---
# Gives each pod a name, such as biomatchd-0.biomatchd-pods. Only a headless Service does that.
apiVersion: v1
kind: Service
metadata:
  name: biomatchd-pods
  labels: {app.kubernetes.io/name: biomatchd}
spec:
  clusterIP: None
  # An administrator has to reach a pod that is not ready, such as a standby that has lost its leader.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: biomatchd}
  ports:
    - {name: grpc, port: 8443, targetPort: grpc, appProtocol: https}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: biomatchd
  labels: {app.kubernetes.io/name: biomatchd}
spec:
  serviceName: biomatchd-pods
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: biomatchd}
  template:
    metadata:
      # The alerts find the pod by this label, under any scrape job that copies the labels of pods.
      labels: {app.kubernetes.io/name: biomatchd}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8444"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Longer than server.drain, so that open calls finish.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        # The face workers add a stricter filter of their own.
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: biomatchd
          # Where make image put it for your cluster.
          image: registry.example/biomatchd:2.1.0
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          ports:
            - {name: grpc, containerPort: 8443}
            - {name: ops, containerPort: 8444}
          # Loading the models takes seconds, reading a large store after a crash longer.
          startupProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: {path: /readyz, port: ops}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthz, port: ops}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            # A face worker for each processor, 1 GiB each at most; the store is read through the page cache.
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 8Gi}
          volumeMounts:
            - {name: configuration, mountPath: /etc/biomatchd, readOnly: true}
            # It belongs to root, so the daemon makes its own directory in it.
            - {name: store, mountPath: /var/lib/biomatchd}
      volumes:
        # One directory, as biomatch init lays it out.
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: biomatchd
              - secret:
                  name: biomatchd-keys
                  items:
                    - {key: store.key, path: store.key}
                    - {key: audit.key, path: audit.key}
                    - {key: server.pem, path: pki/server.pem}
                    - {key: server.key, path: pki/server.key}
                    - {key: ca.pem, path: pki/ca.pem}
              # The list of biomatch cert revoke, once there is one.
              - configMap:
                  name: biomatchd-revoked
                  optional: true
                  items:
                    - {key: ca.crl, path: pki/ca.crl}
              # The renewals of biomatch cert renew, which the endpoints fetch.
              - configMap:
                  name: biomatchd-renewed
                  optional: true
                  items:
                    - {key: ca.renewed, path: pki/ca.renewed}
  volumeClaimTemplates:
    - metadata:
        name: store
      spec:
        # A local, encrypted disk; never NFS.
        accessModes: [ReadWriteOncePod]
        resources:
          requests: {storage: 100Gi}
---
# Endpoints call the service; only the namespace that is labelled so reads its operators' pages.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: biomatchd
  labels: {app.kubernetes.io/name: biomatchd}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: biomatchd}
  policyTypes: [Ingress, Egress]
  # The service calls only its leader, other nodes, PostgreSQL and the provider. Add an ipBlock for any outside the cluster.
  egress:
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
      ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: biomatchd}
      ports:
        - {port: 8443}
    - to:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: {biomatchd/log: "true"}
      ports:
        - {port: 5432}
    # The OpenID provider, if officers sign in.
    - to:
        - namespaceSelector:
            matchLabels: {biomatchd/provider: "true"}
      ports:
        - {port: 443}
        - {port: 8443}
  ingress:
    # The officers' page, if officers.listen is set. Like the service, it needs a client certificate.
    - ports:
        - {port: 8445}
    - ports:
        - {port: grpc}
    - from:
        - namespaceSelector:
            matchLabels: {biomatchd/operators: "true"}
      ports:
        - {port: ops}
