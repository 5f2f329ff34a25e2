// The manual's scenarios, with the tenant and the bystanders of the deployment tests.
import { scenario } from '../e2e/scenario.ts';
import { enter } from './kubernetes/site.ts';
import { play } from './reader.ts';
import { KUBERNETES } from './scenarios.ts';

for (const each of KUBERNETES)
  scenario(each.title, { ...each, all: ['helm'] }, (db) =>
    play({ ...each, run: (reader) => enter(reader, db).then(() => each.run(reader, db)) }),
  );
