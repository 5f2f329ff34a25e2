// The compatibility checks read the configuration keys of every release from this path.
export { clusterShape } from '../node/src/cluster-config/shape.ts';
