// The entry point of `binnacle` in a clone and in the npm package. The image has its own.
import './local-commands.ts';
import '../src/cli/main.ts';
