// The keys whose values are passed to Kubernetes unchanged.

/** The Kubernetes type of each key's value, or of its entries. The chart reads this too. */
export const VERBATIM_KEYS: Readonly<Record<string, string>> = {
  extraEnv: 'EnvVar',
  extraVolumeMounts: 'VolumeMount',
  extraVolumes: 'Volume',
  initContainers: 'Container',
  'networkPolicy.clients': 'NetworkPolicyPeer',
  'networkPolicy.egress': 'NetworkPolicyEgressRule',
  'placement.affinity': 'Affinity',
  'placement.topologySpreadConstraints': 'TopologySpreadConstraint',
  podSpec: 'PodSpec',
  sidecars: 'Container',
};
