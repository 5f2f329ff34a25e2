// A parent chart that has this chart as its dependency `etcd`.
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CHART, helm, NOTES, objectsIn, type Values } from './helm.ts';
import { summaryOf, type Summary } from './summary.ts';

const PARENT = `apiVersion: v2
name: shop
version: 1.0.0
dependencies: [{ name: binnacle, alias: etcd, version: '*' }]
`;

export class ParentChart implements Disposable {
  private readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-parent-'));

  constructor() {
    writeFileSync(join(this.directory, 'Chart.yaml'), PARENT);
    cpSync(CHART, join(this.directory, 'charts/binnacle'), { recursive: true });
  }

  async render(etcd: Values): Promise<Summary> {
    const values = { etcd: { ...etcd, extraDeploy: [NOTES] } };
    return summaryOf(objectsIn(await helm(['template', 'my', this.directory], values)));
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true });
  }
}
