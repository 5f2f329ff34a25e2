// What Pulumi starts for an image stack.
import { runCompiled } from '../compiled.mjs';

export default () => runCompiled('image-program');
