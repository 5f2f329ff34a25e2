// What the scenarios leave out, and why.

const PULUMI = "needs Pulumi's engine, Docker and a registry";

/** By reason: whole blocks. */
export const NOT_RUN: Readonly<Record<string, readonly string[]>> = {
  [`${PULUMI}; the e2e phase runs the README's commands for kind, scaling and the CA`]: [
    'README#deploy-scale-and-rotate-certificates',
    'README#deploy-scale-and-rotate-certificates/3',
    'README#deploy-scale-and-rotate-certificates/4',
  ],
  [`${PULUMI}; a scenario runs the Helm alternative`]: [
    'README#deploy-scale-and-rotate-certificates/2',
    'certificates#rotate-the-ca',
    'certificates#after-a-leak',
    'certificates#rotate-only-the-leaf-certificates',
    'certificates#change-the-tls-mode',
    'disaster-recovery#restore-after-all-volumes-are-lost',
    'clone-a-cluster#clone-a-cluster',
  ],
  'runs the tests themselves': ['README#quick-start/3'],
  'needs packed archives, a Git host and a registry; the package phase tests the installations': [
    'README#install',
    'recipes#typescript-recipes',
    'install#install-binnacle',
    'install#install-from-git',
    'install#install-with-pnpm-or-yarn',
    'install#install-only-the-client',
  ],
  "needs cert-manager's controllers; the certificates phase tests the change of issuer": [
    'certificate-issuers#use-cert-manager-or-your-own-certificates',
    'certificate-issuers#use-cert-manager-or-your-own-certificates/2',
  ],
  "needs copies of the nodes' volumes; test/e2e/scenarios/backups.e2e.test.ts runs the block": [
    'disaster-recovery#adopt-copied-volumes',
  ],
  'needs two object stores; test/e2e/scenarios/secondary.e2e.test.ts runs the block': [
    'restore-data#restore-from-the-second-destination',
    'disaster-recovery#if-the-kubernetes-cluster-is-lost-too',
    ...['', '/2', '/3', '/4'].map(
      (number) =>
        `disaster-recovery#recover-after-the-first-destination-and-the-namespace-are-lost${number}`,
    ),
  ],
  'test/e2e/scenarios/failures.e2e.test.ts runs the block': [
    'disaster-recovery#replace-a-member',
    'disaster-recovery#recover-from-quorum-loss',
  ],
  'needs a control plane node; test/integration/kubeadm/salvage.integration.test.ts runs the block':
    ['disaster-recovery#salvage-on-a-kubeadm-node'],
};

/** Single lines of the other blocks, by a pattern. */
export const NOT_RUN_LINES: readonly (readonly [line: RegExp, reason: string])[] = [
  [/^npm ci/, 'would replace the packages of the running tests'],
  [/^npm run image/, 'needs a registry; the runner builds the image and loads it into the nodes'],
];
