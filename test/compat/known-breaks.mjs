// The only differences from a release that these checks accept, by the version that made them. They
// are accepted only against earlier releases, and the changelog lists each.
import { readFileSync } from 'node:fs';

const KNOWN_BREAKS = {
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
    // The manual never showed them.
    /^removed: client: (Session\.places|Transaction\.(run|readKeys|writtenKeys))\b/,
    // Members no longer replace pods, and the reconciler tries a template in a pod of its own.
    /Role binnacle(-role)?: pods no longer look for deployments binnacle-rollout$/,
    /^new permission: (watch apps\/deployments binnacle-rollout|\w+ pods binnacle-trial)$/,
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
