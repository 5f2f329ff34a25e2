// What the product is for: deploying, scaling, rotating and restoring.
import { LAST_RELEASE } from '../cluster/releases.ts';
import { scenario } from '../scenario.ts';
import { backUp, restore, rotateCa } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

async function operate(db: Store): Promise<void> {
  await db.change({ members: 5 });
  await rotateCa(db);
  await db.change({ members: 3 });
  await restore(db, await backUp(db));
  await db.assertNoDiff();
}

// By default, Helm performs the same operations in the next scenario.
scenario(
  'deploy, scale, rotate and restore',
  { always: ['pulumi'], all: ['helm', 'helm4', 'argo'] },
  async (db) => {
    await db.install({ backup: { enabled: true } });
    await operate(db);
    await db.uninstall();
  },
);

scenario(
  'upgrade the last release, operate it, and roll back',
  { always: ['helm'], all: ['pulumi'], runsAlone: true },
  async (db) => {
    await db.useVersion(LAST_RELEASE);
    await db.install({ backup: { enabled: true } });
    await db.changeVersion('current');
    await operate(db);
    await db.changeVersion(LAST_RELEASE);
  },
);
