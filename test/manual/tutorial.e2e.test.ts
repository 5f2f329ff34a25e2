// The tutorial creates a kind cluster of its own.
import { isFullRun } from '../../node/src/foundation/platform/testing/variants.ts';
import { repeatableTest } from '../e2e/scenario.ts';
import { play } from './reader.ts';
import { tutorial } from './tutorial.ts';

if (isFullRun) repeatableTest(tutorial.title, { concurrent: false }, () => play(tutorial));
