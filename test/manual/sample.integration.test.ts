import { test } from 'vitest';
import { obstacleOf, play } from './reader.ts';
import { SAMPLE } from './scenarios.ts';

test.concurrent.for(SAMPLE)('$title', { timeout: 900_000 }, async (scenario, { skip }) => {
  const obstacle = obstacleOf(scenario);
  skip(obstacle !== undefined, obstacle);
  await play(scenario);
});
