// A parent chart that has this chart as its dependency `etcd`.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { KubernetesObject } from '../../objects/index.ts';
import { CHART, helm, NOTES, objectsIn, type Values } from './helm.ts';
import { summaryOf, type Summary } from './summary.ts';

const PARENT = `apiVersion: v2
name: shop
version: 1.0.0
dependencies: [{ name: binnacle, alias: etcd, version: '*' }]
`;

export class ParentChart implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-parent-'));

  /** @param files the parent's other files, by path */
  constructor(files: Readonly<Record<string, string>> = {}) {
    writeFileSync(join(this.directory, 'Chart.yaml'), PARENT);
    cpSync(CHART, join(this.directory, 'charts/binnacle'), { recursive: true });
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.directory, path)), { recursive: true });
      writeFileSync(join(this.directory, path), text);
    }
  }

  async objects(etcd: Values): Promise<KubernetesObject[]> {
    return objectsIn(await helm(['template', 'my', this.directory], { etcd }));
  }

  async render(etcd: Values): Promise<Summary> {
    return summaryOf(await this.objects({ ...etcd, extraDeploy: [NOTES] }));
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true });
  }
}
