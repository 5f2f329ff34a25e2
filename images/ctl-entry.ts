// The npm package's entry point for `ctl`. It is bundled as CommonJS, because Node's loader of ES
// modules would take a tenth of a short command's time.
import { loadCtl } from './cached-ctl.ts';

void loadCtl().main();
