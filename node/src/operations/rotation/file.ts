// Keeps the planner's state in a local cluster's file. Only the built-in CA is supported.
import type { KitFile } from '../cluster-config/index.ts';
import { parseAuthority, writeAuthority } from './authority-state.ts';
import {
  base64,
  caCopyIn,
  caCopyTexts,
  leafEntries,
  policyData,
  recordedTrust,
  storedLeaf,
  textsOf,
  type Entries,
  type Texts,
} from './entries.ts';
import { authoritySecret, byRole, caCopySecret, policyConfigMap, secretNames } from './names.ts';
import type { Observed } from './step.ts';
import type { Write } from './writes.ts';

/** `Entries` as JSON, under the name that their Secret or ConfigMap has on Kubernetes. */
type FileState = Texts;

export function observeFile(state: FileState, kit: KitFile, now: Date): Observed {
  const find = (name: string): Entries | undefined =>
    JSON.parse(state[name] ?? 'null') ?? undefined;
  const recorded = recordedTrust({
    kit,
    // The file is replaced atomically, so it needs no second copy.
    policyCopies: [find(policyConfigMap(kit))?.data ?? {}],
    isLeftOver: false,
    hasCluster: false,
    leaves: byRole((role) => storedLeaf(find(secretNames(kit)[role]))),
    now,
  });
  return {
    ...recorded,
    authority: parseAuthority(textsOf(find(authoritySecret(kit)))),
    caCopy: caCopyIn(find(caCopySecret(kit))),
    usedCaGeneration: 1,
    reinstated: '',
    hasRecord: false,
    replicas: 0,
    sources: byRole(() => undefined),
    probe: undefined,
    trustBundle: '',
  };
}

export function withWrite(state: FileState, kit: KitFile, write: Write): FileState {
  const put = (name: string, data: Texts, annotations: Texts = {}): FileState => ({
    ...state,
    [name]: JSON.stringify({ metadata: { name, annotations }, data }),
  });
  switch (write.kind) {
    case 'authority':
      return put(authoritySecret(kit), base64(writeAuthority(write.authority)));
    case 'ca-copy':
      return put(caCopySecret(kit), base64(caCopyTexts(write.caCopy)));
    case 'leaf': {
      const { texts, annotations } = leafEntries(write.leaf);
      return put(secretNames(kit)[write.role], base64(texts), annotations);
    }
    case 'policy':
      return put(policyConfigMap(kit), policyData(write.policy, write.trust));
  }
}
