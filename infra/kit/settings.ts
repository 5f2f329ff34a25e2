// A deployment's configuration file: a Pulumi stack file, or the same keys without the `binnacle:`
// prefix. `scale` and `rotate` edit it and preserve its comments.
import { realpathSync, statSync } from 'node:fs';
import { isScalar, LineCounter, parseDocument, type Document } from 'yaml';
import { messageOf, withLineFeeds } from '../../node/src/base/index.ts';
import { readTextFileSync } from '../../node/src/platform/user-files.ts';
import { blamingSpaces } from '../../node/src/server-flags/yaml-text.ts';
import { positionOf } from '../../node/src/cluster-config/file.ts';
import type { ConfigProblem } from '../../node/src/cluster-config/problems.ts';
import { PRIVATE_MODE, writeAtomically } from '../../node/src/local/files.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import { checkStack, stackValue, type StackSettings } from '../stack/keys.ts';

const PROJECT = 'binnacle:';
/** Top-level keys of a Pulumi stack file. */
const STACK_FILE_KEYS = [
  'config',
  'environment',
  'secretsprovider',
  'encryptedkey',
  'encryptionsalt',
];

export type Settings = Pick<StackSettings, 'config' | 'namespace' | 'context' | 'build'>;

export class SettingsFile {
  readonly path: string;
  private readonly source: string;
  private readonly document: Document;
  private readonly lines = new LineCounter();
  /** False for the cluster.yaml format, which Pulumi cannot read. */
  readonly isStack: boolean;

  /** @throws Problem */
  constructor(path: string) {
    this.path = path;
    try {
      this.source = withLineFeeds(readTextFileSync(path, 'configuration'));
    } catch (error) {
      throw new Problem(`cannot read the settings: ${messageOf(error)}`);
    }
    this.document = parseDocument(this.source, { lineCounter: this.lines });
    this.blamingSpaces(() => this.checkMapping());
    this.isStack = STACK_FILE_KEYS.some((key) => this.document.has(key));
  }

  private blamingSpaces<T>(read: () => T): T {
    const file = { text: this.source, path: this.path };
    return blamingSpaces(file, (message) => new Problem(message), read);
  }

  private checkMapping(): void {
    const { path } = this;
    const [error] = this.document.errors;
    if (error !== undefined) throw new Problem(`${path}: is not valid YAML: ${error.message}`);
    const content: unknown = this.document.toJS();
    if (content === null)
      throw new Problem(`${path}: is empty; restore its contents or add configuration keys`);
    if (typeof content !== 'object' || Array.isArray(content))
      throw new Problem(`${path}: must be a mapping of keys, such as members: 3`);
  }

  /** @throws Problem listing every invalid key */
  read(): Settings {
    return this.blamingSpaces(() => this.settings());
  }

  private settings(): Settings {
    const { values, problems } = this.isStack ? this.stackValues() : this.plainValues();
    const checked = checkStack(values);
    if ('problems' in checked) problems.push(...checked.problems.map((each) => this.placed(each)));
    if (problems.length > 0 || 'problems' in checked)
      throw new Problem(
        problems
          .map(({ at, message }) => {
            const where = positionOf(this.document, this.lines, at);
            const path = at.filter((key) => key !== 'config').join('.');
            return `${this.path}${where}: ${path}: ${message}`;
          })
          .join('\n'),
      );
    const { config, namespace, context, build } = checked.settings;
    return { config, namespace, context, build };
  }

  /**
   * How Pulumi encrypts the stack's secrets. Both are empty for a new stack and with Pulumi Cloud.
   */
  get encryption(): { readonly salt: string; readonly provider: string } {
    const { encryptionsalt = '', secretsprovider = '' } = this.document.toJS() as Record<
      string,
      string
    >; // written by Pulumi
    return { salt: encryptionsalt, provider: secretsprovider };
  }

  /** Sets a key such as `tls.caGeneration`, in memory only. */
  set(path: string, value: number | string): void {
    const [first = '', ...rest] = path.split('.');
    const at = this.isStack ? ['config', PROJECT + first, ...rest] : [first, ...rest];
    this.document.setIn(this.writable(at), value);
  }

  /** Saves the changes atomically. */
  save(): void {
    const target = realpathSync(this.path); // preserve symlinks
    const mode = statSync(target).mode & 0o777;
    writeAtomically(target, this.text, mode);
  }

  /** Saves the changes to another file. */
  saveAs(path: string): void {
    writeAtomically(path, this.text, PRIVATE_MODE);
  }

  /** With the unsaved changes. */
  get text(): string {
    return this.document.toString({ lineWidth: 0 });
  }

  /** Replaces null sections (all keys commented out) on the path with empty mappings. */
  private writable(at: readonly string[]): string[] {
    for (let depth = 1; depth < at.length; depth++) {
      const node: unknown = this.document.getIn(at.slice(0, depth), true);
      if (node === undefined || !isScalar(node)) continue;
      if (node.value !== null)
        throw new Problem(`${this.path}: ${at.slice(0, depth).join('.')} is not a mapping`);
      this.document.setIn(at.slice(0, depth), this.document.createNode({}));
    }
    return [...at];
  }

  /** Maps a problem's path to this file's layout. */
  private placed({ at: [first = '', ...rest], message }: ConfigProblem): ConfigProblem {
    return {
      at: this.isStack ? ['config', `${PROJECT}${first}`, ...rest] : [first, ...rest],
      message,
    };
  }

  private plainValues(): Values {
    // The constructor checked that it is a map.
    return { values: this.document.toJS() as Values['values'], problems: [] };
  }

  /**
   * Ignores other projects' keys. An unprefixed or misplaced key is assumed to be meant for this
   * project.
   */
  private stackValues(): Values {
    // The constructor checked that it is a map.
    const { config, ...others } = this.document.toJS() as Record<string, unknown>;
    const problems: ConfigProblem[] = [];
    const values: Record<string, unknown> = {};
    for (const key of Object.keys(others).filter((each) => !STACK_FILE_KEYS.includes(each)))
      problems.push({ at: [key], message: `must be under config:, as ${PROJECT}${bare(key)}` });
    for (const [key, value] of Object.entries(config ?? {})) {
      const at = ['config', key];
      if (!key.includes(':')) problems.push({ at, message: `use ${PROJECT}${key}` });
      else if (key.startsWith(PROJECT) && isEncrypted(value))
        problems.push({ at, message: 'is encrypted; set it without --secret' });
      else if (key.startsWith(PROJECT)) values[bare(key)] = stackValue(bare(key), value);
    }
    return { values, problems };
  }
}

interface Values {
  readonly values: Record<string, unknown>;
  readonly problems: ConfigProblem[];
}

const bare = (key: string): string => (key.startsWith(PROJECT) ? key.slice(PROJECT.length) : key);

/** The format in which Pulumi stores values set with --secret. */
const isEncrypted = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'secure' in value;
