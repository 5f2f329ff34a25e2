// Reads the configuration from flag values, and validates it.
import { readConfig, type ServerConfig } from './config.ts';
import { validateConfig } from './config-validation.ts';
import type { FlagValues } from './flag-values.ts';

/** @throws ConfigError that names the flag, its value and what was expected */
export function buildConfig(values: FlagValues): ServerConfig {
  const config = readConfig(values);
  validateConfig(config, values);
  return Object.freeze(config);
}
