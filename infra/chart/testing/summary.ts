// What a release that was rendered with NOTES gives its members.
import type { KubernetesObject, Manifest } from '../../objects/index.ts';
import { parseKitFile } from '../../../node/src/operations/cluster-config/kit-reader.ts';
import type { KitFile } from '../../../node/src/operations/cluster-config/index.ts';

export interface Summary {
  readonly kit: KitFile;
  /** The members' flags by name. */
  readonly flags: Readonly<Record<string, string>>;
  readonly set: Manifest<'StatefulSet'>;
  readonly warnings: readonly string[];
}

export function summaryOf(objects: readonly KubernetesObject[]): Summary {
  const text = (key: string): string =>
    objects.map(({ data }) => (data as Record<string, string> | undefined)?.[key] ?? '').join('');
  const set = objects.find(({ kind }) => kind === 'StatefulSet') as Manifest<'StatefulSet'>;
  const flags = [...JSON.stringify(set).matchAll(/"--([\w-]+)=([^"]*)"/g)];
  return {
    kit: parseKitFile(text('kit.json'), 'kit.json'),
    flags: Object.fromEntries(flags.map(([, name = '', value = '']) => [name, value])),
    set,
    warnings: text('text').split('Warnings:')[1]?.split('\n  - ').slice(1) ?? [],
  };
}
