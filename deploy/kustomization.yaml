# kubernetes.yaml with TLS. Issue one certificate, for server and client authentication, with these names:
#
#   DNS:hearsay-replicas.NAMESPACE.svc      clients with --discover check this name
#   DNS:hearsay.NAMESPACE.svc               clients connect to this name
#   DNS:*.hearsay-replicas.NAMESPACE.svc    replicas dial these names, and clients fail over to them
#
# Create the secret with the cluster key as in kubernetes.yaml. Then, in this folder:
#
#   kubectl create secret generic hearsay-tls --from-file=tls.crt --from-file=tls.key --from-file=ca.crt
#   kubectl apply --kustomize .
#
# The pods load a renewed secret without a restart.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yaml]
patches:
  - target: { kind: StatefulSet, name: hearsay-rm }
    patch: |
      - { op: add, path: /spec/template/spec/volumes/-, value: { name: tls, secret: { secretName: hearsay-tls } } }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: { name: tls, mountPath: /etc/hearsay-tls, readOnly: true } }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-cert=/etc/hearsay-tls/tls.crt }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-key=/etc/hearsay-tls/tls.key }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --tls-ca=/etc/hearsay-tls/ca.crt }
      - { op: add, path: /spec/template/spec/containers/0/startupProbe/httpGet/scheme, value: HTTPS }
      - { op: add, path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme, value: HTTPS }
      - { op: add, path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme, value: HTTPS }
