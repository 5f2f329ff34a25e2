name: binnacle
description: Binnacle, an etcd-compatible key-value store, on Kubernetes
# Compiled at each run, because Pulumi's TypeScript loader does not support TypeScript 7.
runtime:
  name: nodejs
  options:
    typescript: false
main: launcher.mjs
options:
  # The provider does not record an interrupted update, so the state alone can hide a difference.
  refresh: always
# Pulumi validates these keys. The program validates the nested ones (tls, storage, backup, …),
# which helm/binnacle/README.md lists.
config:
  namespace:
    type: string
    default: default
    description: An existing namespace for the cluster.
  context:
    type: string
    default: ''
    description: The kubeconfig context. Empty uses the current one.
  name:
    type: string
    default: binnacle
    description: Prefix of resource names. Cannot be changed after the cluster is created.
  members:
    type: integer
    default: 3
    description: Number of members. Can be changed at any time.
