// The only differences from a release that these checks accept, by the version that made them. They
// are accepted only against earlier releases, and the changelog lists each.
import { readFileSync } from 'node:fs';

const KNOWN_BREAKS = {
  '0.11.0': [
    /^new permission: patch apps\/deployments\/scale \S+-bootstrap(-secondary)?$/,
    /^new permission: (get|update) secrets \S+-progress$/,
    /^new permission: watch apps\/deployments \S+-(reconciler|archive)$/,
    /^new permission: (list batch\/jobs|get apps\/controllerrevisions)$/,
    // It selects the same pods without the name label.
    /^\S*Service \S+-headless: selector was .*, is \{("app.kubernetes.io\/(instance|component)":"[^"]+",?){2}\}$/,
    /^default of --bump-revision of util snapshot restore: was '0', is '1000000000'$/,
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
