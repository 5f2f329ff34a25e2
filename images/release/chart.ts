// Packages the chart as an archive and as the OCI artifact that `helm push` would create.
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { PROJECT } from '../paths.ts';
import type { Source } from '../source.ts';
import { normalized } from './archive.ts';
import { run } from './command.ts';
import type { Descriptor, Layout } from './layout.ts';

const CHART = 'helm/binnacle';
/** helm.sh/helm: pkg/registry/constants.go. */
const CONFIG = 'application/vnd.cncf.helm.config.v1+json';
const CONTENT = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip';

export const HELM_ADVICE = 'install Helm 3: https://helm.sh/docs/intro/install/';

interface ChartFile {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  readonly sources?: readonly string[];
}

/**
 * Writes NAME-VERSION.tgz.
 * @returns its path
 */
export function packChart(directory: string, { epochSeconds }: Source): string {
  run('helm', ['package', CHART, '--destination', directory], { advice: HELM_ADVICE });
  const name = readdirSync(directory).find((each) => each.endsWith('.tgz'));
  const path = join(directory, name ?? '');
  const archive = normalized(readFileSync(path), epochSeconds);
  rmSync(path);
  writeFileSync(path, archive);
  return path;
}

export function addChart(layout: Layout, path: string, { epochSeconds }: Source): Descriptor {
  const text = readFileSync(join(PROJECT, CHART, 'Chart.yaml'), 'utf8');
  const chart = parse(text) as ChartFile; // Helm has already validated it
  const { name, version, description, sources: [source] = [] } = chart;
  return layout.manifest(
    layout.blob(CONFIG, JSON.stringify(chart)),
    [layout.blob(CONTENT, readFileSync(path))],
    {
      'org.opencontainers.image.created': new Date(epochSeconds * 1000).toISOString(),
      'org.opencontainers.image.description': description,
      ...(source !== undefined && { 'org.opencontainers.image.source': source }),
      'org.opencontainers.image.title': name,
      'org.opencontainers.image.version': version,
    },
  );
}
