import { expect, test } from 'vitest';
import { parseLine } from '../node/src/tools/terminal/flags.ts';
import { worksWithKubeadm } from './etcd/name.ts';
import { IMAGE, readOptions } from './options.ts';

const read = (argv: readonly string[]) => readOptions(parseLine(argv, IMAGE.flags).flags);

test('defaults to the first working tool, the local platform and a local image name', () => {
  const options = read([]);
  expect(options.tool).toBeUndefined();
  expect(options.tag).toBe('localhost/binnacle:dev');
  expect(options.architectures).toHaveLength(1);
});

test.each([
  ['binnacle', 'localhost/binnacle:dev'],
  ['binnacle:1.2', 'localhost/binnacle:1.2'],
  ['team/binnacle:1', 'localhost/team/binnacle:1'],
  ['localhost/binnacle', 'localhost/binnacle:dev'],
  ['images.example.com/team/binnacle:1', 'images.example.com/team/binnacle:1'],
  ['images.example.com:5000/binnacle', 'images.example.com:5000/binnacle:dev'],
])('--tag %s is %s', (given, full) => {
  expect(read(['--tag', given]).tag).toBe(full);
});

test.each([
  [[], /^localhost\/binnacle\/etcd:3\.\d+\.\d+-binnacle\.\d+\.\d+\.\d+$/],
  [['--tag', 'images.example.com:5000/etcd'], /^images.example.com:5000\/etcd:3\..*-binnacle\./],
  [['--tag', 'etcd:v3.7.0'], /^localhost\/etcd:v3\.7\.0$/],
])('--etcd %j gives a name that kubeadm accepts', (argv, name) => {
  const { tag } = read(['--etcd', ...argv]);
  expect(tag).toMatch(name);
  expect(worksWithKubeadm(tag)).toBe(true);
});

test.each(['a/binnacle:3.7.3', 'a/etcd:dev', 'a/etcd:3.7', 'a/etcd:3.7.3-01', 'a/etcd:3.7.3_1'])(
  'kubeadm cannot use %s',
  (image) => expect(worksWithKubeadm(image)).toBe(false),
);

test('--bitnami has a name of its own', () => {
  expect(read(['--bitnami']).tag).toMatch(/^localhost\/binnacle\/etcd-bitnami:3\..*-binnacle\./);
});

test('--platform takes one or both', () => {
  expect(read(['--platform', 'linux/arm64']).architectures).toEqual(['arm64']);
  expect(read(['--platform', 'linux/amd64,arm64']).architectures).toEqual(['amd64', 'arm64']);
});

test.each([
  [['--platform', 'linux/riscv64'], /only linux\/amd64 and linux\/arm64/],
  [['--platform', 'linux/amd64,linux/amd64'], /duplicate platform/],
  [['--tool', 'kaniko'], /docker, podman, buildah/],
  [['--tag', 'Upper:1'], /must be NAME:TAG/],
  [['--tagg', 'x'], /did you mean --tag/],
])('%j is refused', (argv, message) => {
  expect(() => read(argv)).toThrow(message);
});
