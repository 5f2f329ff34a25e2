// Creates the settings files of the stacks kind and kubernetes. They belong to the user, so Git
// ignores them.
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** Keeps the files that exist. */
export function createSettingsFiles(): void {
  for (const stack of ['kind', 'kubernetes']) {
    const file = new URL(`../Pulumi.${stack}.yaml`, import.meta.url);
    if (existsSync(file)) continue;
    const template = readFileSync(new URL(`templates/${stack}.yaml`, import.meta.url), 'utf8');
    const id = `  # Tells this file from a new one in another clone, which must not update the same stack.
  binnacle:settingsId: s${randomBytes(4).toString('hex')}\n`;
    writeFileSync(file, template + id);
  }
}
