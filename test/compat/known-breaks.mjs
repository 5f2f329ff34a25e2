// The only differences from a release that these checks accept, by the version that made them. They
// are accepted only against earlier releases, and docs/tasks/upgrade*.md has a step for each.
import { readFileSync } from 'node:fs';

const KNOWN_BREAKS = {
  // Its client's locks and elections also stopped being reentrant, which no object shows.
  '0.6.0': [
    // The Deployment NAME-clients became NAME-reconciler, whose Role has more rules.
    /^removed: Deployment \S+-clients$/,
    /: was Deployment \S+-clients, is Deployment \S+-reconciler$/,
    /:Deployment \S+-clients: selector was \S+"clients"\S+, is \S+"reconciler"/,
    /^new permission: (get|create|update) coordination.k8s.io\/leases\b/,
    /^new permission: watch (configmaps|secrets|apps\/statefulsets) /,
    /^new permission: (get|update) secrets \S+-ca-copy$/,
    // `helm template` renders these only with renderJobs.
    /^removed: Job \S+-(reconcile|backup-bind)$/,
  ],
  '0.7.0': [
    // The role `admin` cannot write a StatefulSet's status. Only a user whose permission to create
    // pods is restricted to the name NAME-9 lacks what replaces it.
    /: pods no longer look for statefulsets\/status /,
    /^new permission: create pods \S+-[0-8]$/,
  ],
  '0.10.0': [
    // A restore of keys whose lease has expired requires a choice.
    /^default of --expired-leases of .*: was 'regrant'/,
    // A CA rotation waits for clients.
    /^removed: \S+\.tls\.(oldCaIdleMinutes: default 0|rotateInBackground: default false)$/,
    // Members trust only the intermediate CA of a cert-manager issuer.
    /^removed: \S+\.tls\.pinIssuer: default false$/,
    // Only charts before 0.6 passed the first flag, and the second had no effect.
    /^removed: --watch-clients of .*reconcile$/,
    /^removed: --client-threads of /,
    // Reconciler replaces it.
    /^removed: \S+ CertificateAuthority(Args)?\b/,
  ],
};

/** Whether `problem` is accepted against the release in the directory `checkout`. */
export function isKnownBreak(checkout, problem) {
  const { version } = JSON.parse(readFileSync(`${checkout}/package.json`, 'utf8'));
  return Object.entries(KNOWN_BREAKS).some(
    ([since, all]) =>
      version.localeCompare(since, 'en', { numeric: true }) < 0 &&
      all.some((one) => one.test(problem)),
  );
}
