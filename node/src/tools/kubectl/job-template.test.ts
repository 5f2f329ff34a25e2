import { expect, test } from 'vitest';
import { podTemplateOf } from './job-template.ts';
import { Kubectl } from './kubectl.ts';

const templateWith = (image: string, name = 'binnacle') => ({
  spec: { containers: [{ name, image }] },
});
const member = (revision: string, state: object) => ({
  metadata: { labels: { 'controller-revision-hash': revision } },
  status: { containerStatuses: [{ name: 'binnacle', state }] },
});
const OLD = member('db-1', { running: {} });

test.each([
  ['no member is updated', 'old', {}],
  ['the updated member cannot start', 'old', { pods: [OLD, member('db-2', { waiting: {} })] }],
  ['an updated member runs', 'new', { pods: [OLD, member('db-2', { running: {} })] }],
  ['the rollout has finished', 'new', { currentRevision: 'db-2' }],
  ['the members ran etcd', 'new', { container: 'etcd' }],
  ['the StatefulSet is not readable', 'new', { denied: 'statefulset' }],
  ['its revisions are not readable', 'new', { denied: 'controllerrevision' }],
])('if %s, a Job has the %s image', async (_, image, change) => {
  const usual = { pods: [OLD], currentRevision: 'db-1', container: 'binnacle', denied: '' };
  const { pods, currentRevision, container, denied } = { ...usual, ...change };
  const objects: Record<string, object> = {
    cronjob: {
      metadata: {},
      spec: { jobTemplate: { spec: { template: templateWith('new', 'backup') } } },
    },
    statefulset: {
      metadata: { name: 'db' },
      spec: { template: templateWith('new') },
      status: { currentRevision, updateRevision: 'db-2' },
    },
    controllerrevision: { data: { spec: { template: templateWith('old', container) } } },
    pods: { items: pods },
  };
  const kubectl = new Kubectl('', 'shop');
  kubectl.try = async ([, kind = '']) =>
    kind === denied
      ? { code: 1, stdout: '', stderr: 'Error from server (Forbidden)' }
      : { code: 0, stdout: JSON.stringify(objects[kind]), stderr: '' };
  const { spec } = await podTemplateOf(kubectl, 'db', 'backup', () => {});
  expect(spec.containers).toMatchObject([{ name: 'backup', image }]);
});
