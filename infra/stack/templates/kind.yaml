# A local kind cluster. The image is built with docker.Image and loaded into its nodes.
config:
  binnacle:context: kind-binnacle
  binnacle:build:
    enabled: true
    builder: provider
    kindCluster: binnacle
  binnacle:resources:
    requests:
      cpu: 50m
      memory: 128Mi
    limits:
      memory: 1Gi
  binnacle:storage:
    size: 2Gi
    quota: 512MiB
  binnacle:backup:
    enabled: true
