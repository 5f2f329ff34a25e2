// What Pulumi starts for a cluster stack.
import { runCompiled } from './compiled.mjs';

export default () => runCompiled('program');
