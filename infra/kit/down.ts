// `down` on Kubernetes: preview the deletion, confirm and delete.
import { paint } from '../../node/src/terminal/paint.ts';
import type { Arguments } from './arguments.ts';
import { ENGINES, EXIT_MISSING, deploymentOf, wantedFile } from './deployment.ts';
import { owned } from './live.ts';
import { nextAfterDown } from './next.ts';
import { placeOf } from './place.ts';
import { confirmed, type Screen } from '../../node/src/kubectl/screen.ts';

/** @returns the exit code */
export async function takeDown(args: Arguments, screen: Screen): Promise<number> {
  const file = wantedFile(args);
  const settings = file.read();
  const { name } = settings.config;
  const engine = ENGINES[args.engine];
  const missing = engine.missing();
  const place = await placeOf(args, settings, missing !== undefined);
  if (missing !== undefined) {
    screen.line(`${missing}\nNothing was changed.`);
    return EXIT_MISSING;
  }
  const { kubectl } = place;
  const there = place.exists ? await owned(kubectl, name) : [];
  if (there.length === 0) {
    screen.line(`There is no cluster ${name} ${place.text}.`);
    return 0;
  }
  const deployment = deploymentOf(args, file, settings, place, screen);
  screen.line(`${paint(name, 'bold', screen.color)}  ${place.text}\n`);
  await engine.prepare(file, args);
  await engine.previewDown(deployment);
  screen.line(
    '\n  The cluster will stop serving. Volumes, certificates, the cluster state ConfigMap and backups are kept.\n',
  );
  if (args.isPlanOnly) return 0;
  if (!(await confirmed(screen, args.isConfirmed, name))) return 1;
  await engine.down(deployment);
  // Delete manually started backup and restore Jobs, whose pods would keep the backup volume in
  // use.
  const jobs = `app.kubernetes.io/instance=${name},app.kubernetes.io/component=backup`;
  await kubectl.run(['delete', 'jobs', '-l', jobs, '--ignore-not-found']);
  for (const line of nextAfterDown(args, settings, kubectl.command)) screen.line(line);
  return 0;
}
