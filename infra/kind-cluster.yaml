# The tutorial's Kubernetes cluster, with one worker for each of three members:
# kind create cluster --name binnacle --config infra/kind-cluster.yaml
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
  - role: worker
  - role: worker
  - role: worker
