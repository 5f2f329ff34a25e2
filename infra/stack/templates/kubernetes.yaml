# The Kubernetes cluster of the current context. Set build.registry to build and push the image,
# or image.registry if it is already pushed.
config:
  binnacle:backup:
    enabled: true
