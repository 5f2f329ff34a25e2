// Configurations with declared clients, for comparing the chart with the schema and the Pulumi
// program.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';
import type { Values } from './helm.ts';

const permissions = [{ prefix: '/shop/', access: 'readwrite' as const }];
const provided = { serverSecret: 'a', peerSecret: 'b', clientSecret: 'c' };

export const CLIENTS: readonly ClusterConfigInput[] = [
  {
    networkPolicy: { clients: [{ podSelector: {} }] },
    clients: {
      web: {
        namespace: 'default',
        permissions: [
          { prefix: '/a&<b>/é', access: 'write' },
          { key: '/m', rangeEnd: '/n' },
          { key: '/n' },
        ],
        limits: { requestsPerSecond: 1e9, bytesPerSecond: '10Mi', keys: 5, storedBytes: 5e12 },
        podLabels: { app: 'web' },
        secret: { name: 'etcd', mountPath: '/tls', keys: { ca: 'ca.pem', key: 'key.pem' } },
      },
      no: { kubernetesApiServer: {}, limits: { watchers: 100 } },
    },
  },
  {
    tls: { issuer: 'cert-manager' },
    clients: {
      b: { permissions, credentialGeneration: 3 },
      a: { permissions, kubernetesApiServer: { prefix: '/a/' } },
    },
  },
  {
    tls: { issuer: 'cert-manager', mode: 'server' },
    clients: { shop: { permissions, limits: { storedBytes: '1GiB' } }, web: { enabled: false } },
  },
  { clients: { shop: { permissions, enabled: false } } },
  { tls: { issuer: 'provided', provided }, clients: { shop: { permissions, commonName: 'a b' } } },
];

/** Every client has a problem. */
export const CLIENT_CONTRADICTIONS: readonly Values[] = [
  {
    clients: {
      root: { permissions },
      m1: { permissions },
      'binnacle-peer': { permissions },
      Shop: { permissions },
      ca: { permissions },
      idle: {},
      named: { permissions, commonName: 'x' },
      reader: { permissions: [{ prefix: '/a/' }], limits: { keys: 1 } },
      keys: { permissions, secret: { keys: { key: 'ca.crt', endpoints: 'ETCDCTL_X' } } },
      ranges: {
        permissions: [
          { prefix: '' },
          { key: 'b', rangeEnd: 'b' },
          { prefix: '/a', key: '/a' },
          { rangeEnd: 'z' },
          { prefix: '_binnacle/limits/' },
          { prefix: '/a/' },
          { key: '/a/é' },
          { key: '/', rangeEnd: '/b' },
        ],
      },
    },
  },
  {
    clients: {
      a: { permissions, secret: { name: 'one' }, limits: { keys: 1 }, kubernetesApiServer: {} },
      b: {
        permissions: [...permissions, { prefix: '/reg' }],
        secret: { name: 'one' },
        limits: { storedBytes: '1Gi' },
        kubernetesApiServer: { prefix: '/registry/b' },
      },
    },
  },
  { tls: { mode: 'server' }, clients: { a: { kubernetesApiServer: {} } } },
  {
    tls: { issuer: 'provided', provided },
    clients: {
      a: { permissions },
      b: { permissions, commonName: 'root', credentialGeneration: 2 },
      c: { permissions, commonName: 'root', secret: { name: 'c' } },
    },
  },
];

export const REFUSED_CLIENTS: Values = {
  clients: {
    shop: {
      namespace: 'Shop',
      permisions: [],
      permissions: [{ prefix: '/a/' }, { prefx: '/b/', access: 'all' }],
      limits: { requestsPerSecond: 0, bytesPerSecond: '10 megs' },
      secret: { mountPath: 'tls', keys: { ca: '../ca' } },
      kubernetesApiServer: { prefix: '/' },
    },
    web: 'yes',
  },
};
