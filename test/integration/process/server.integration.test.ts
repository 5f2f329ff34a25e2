// What a parent or a neighbor can observe of a member. etcd must meet the same expectations, except
// for the differences that docs/tasks/migrate-from-etcd.md lists.
import { spawnSync } from 'node:child_process';
import {
  constants,
  globSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  statSync,
} from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BINARY } from '../../support/binary.ts';
import { canCompare, Installation, sendHarmlessSignals, type Member } from './installation.ts';

const proc = ({ child }: Member, file: string): string =>
  readFileSync(`/proc/${child.pid}/${file}`, 'utf8');

/** The backlog of each listening socket, or undefined without `ss`. */
function backlogs({ child }: Member): string[] | undefined {
  const { error, stdout } = spawnSync('ss', ['-ltnpH'], { encoding: 'utf8' });
  if (error !== undefined) return undefined;
  const own = stdout.split('\n').filter((line) => line.includes(`pid=${child.pid},`));
  return own.map((line) => line.split(/\s+/)[2]!);
}

if (!canCompare) console.log('skipped: comparing processes requires Linux and etcd');

describe.skipIf(!canCompare).each(['etcd', 'binnacle'] as const)(
  '%s (needs Linux and etcd)',
  (kind) => {
    let site: Installation;
    let member: Member;
    beforeAll(async () => {
      site = new Installation(kind);
      // A debugger that starts by mistake must not fail on a port that is in use.
      const setup = 'umask 002; ulimit -Sn 256; export NODE_OPTIONS=--inspect-port=0';
      member = await site.member(
        `${setup}; exec nohup etcd --log-outputs=stderr,log 7>held < <(:)`,
      );
    });
    afterAll(() => site.remove());

    test('is one process with the name and the arguments that it was started with', () => {
      expect(proc(member, 'comm')).toBe('etcd\n');
      const words = proc(member, 'cmdline').replace(/\0+$/, '').split('\0');
      expect(words).toEqual(['etcd', '--log-outputs=stderr,log', ...member.flags]);
      expect(proc(member, 'environ')).toContain('LC_ALL=C\0');
      expect(readdirSync(`/proc/${member.child.pid}/cwd`)).toContain('held');
    });

    test('ignores unused signals, and a hangup under nohup', async () => {
      sendHarmlessSignals(member);
      for (const signal of ['SIGHUP', 'SIGTSTP', 'SIGTTIN', 'SIGTTOU', 'SIGCONT'] as const)
        member.child.kill(signal);
      await member.serves();
    });

    test('listens only on its two ports, with the largest backlog', ({ skip }) => {
      const found = backlogs(member) ?? skip('ss is not installed');
      const maximum = readFileSync('/proc/sys/net/core/somaxconn', 'utf8').trim();
      expect(found).toEqual([maximum, maximum]);
    });

    test('keeps inherited descriptors open and blocking, also with a password thread', async () => {
      const body = '{"name":"user","password":"secret"}';
      const url = `http://127.0.0.1:${member.port}/v3/auth/user/add`;
      expect((await fetch(url, { method: 'POST', body })).ok).toBe(true);
      const flagsOf = (fd: number) =>
        parseInt(/flags:\s+(\d+)/.exec(proc(member, `fdinfo/${fd}`))![1]!, 8);
      expect([0, 1, 2, 7].filter((fd) => flagsOf(fd) & constants.O_NONBLOCK)).toEqual([]);
      expect(readlinkSync(`/proc/${member.child.pid}/fd/7`)).toMatch(/held$/);
    });

    test('keeps its data private whatever the umask, and raises its limit of open files', () => {
      const modeOf = (path: string) => statSync(path).mode & 0o777;
      expect(proc(member, 'status')).toMatch(/Umask:\s+0002/);
      expect(modeOf(`${site.directory}/log`)).toBe(0o664);
      const data = globSync(`${site.directory}/data-${member.port}/**`);
      expect(data.length).toBeGreaterThan(4);
      expect(data.filter((path) => modeOf(path) & 0o077)).toEqual([]);
      expect(Number(/open files\s+(\d+)/.exec(proc(member, 'limits'))![1])).toBeGreaterThan(256);
    });

    test('exits with 0 for help, 2 for a wrong flag and 1 for a port in use', async () => {
      const statuses = [];
      for (const flags of ['--version', '--help', '--wrong', member.flags.slice(2).join(' ')])
        statuses.push(await site.start(`exec etcd ${flags}`).ended);
      expect(statuses).toEqual([0, 0, 2, 1]);
    });

    test.each([
      ['etcd --heartbeat-interval x', 2],
      ['etcd -listen-client-urls=x', 2],
      ['etcd --initial-cluster-state x', 2],
      ['etcd --feature-gates X=true', 2],
      ['etcd --name', 2],
      ['ETCD_HEARTBEAT_INTERVAL=x etcd', 1],
      ['etcd --heartbeat-interval 5000', 1],
      ['etcd --auto-compaction-mode x', 1],
      ['etcd --config-file missing', 1],
      ['etcd word', 1],
    ])('%s exits with %d', async (script, status) => {
      expect(await site.start(script).ended).toBe(status);
    });

    test.each([
      ['exec etcd <&- >&- 2>&-', 'SIGTERM', 'SIGTERM'],
      ['exec etcd >/dev/full 2>&1', 'SIGINT', 'SIGINT'],
      ['exec etcd', 'SIGHUP', 'SIGHUP'],
      ['exec etcd', 'SIGQUIT', 2],
      ['exec etcd', 'SIGABRT', kind === 'etcd' ? 2 : 'SIGABRT'],
    ] as const)('%s serves, and %s ends it with %s', async (script, signal, status) => {
      const { child, ended } = await site.member(script);
      child.kill(signal);
      expect(await ended).toBe(status);
    });

    test('hashes passwords after its working directory has been removed', async () => {
      const other = await site.member(
        'mkdir gone; cd gone; run() { exec etcd "$@" --data-dir "$OLDPWD/kept"; }; run',
      );
      rmdirSync(`${site.directory}/gone`);
      const request = { method: 'POST', body: '{"name":"user","password":"secret"}' };
      const response = await fetch(`http://127.0.0.1:${other.port}/v3/auth/user/add`, request);
      expect(response.status).toBe(200);
    });

    test('only Binnacle shuts down cleanly after the reader of its log has gone', async () => {
      member.child.stderr!.destroy();
      member.child.kill('SIGTERM');
      expect(await member.ended).toBe(kind === 'etcd' ? 'SIGPIPE' : 'SIGTERM');
    });
  },
);

test('a member that cannot have executable memory names the setting', ({ skip }) => {
  // prctl(PR_SET_MDWE) is how systemd applies the setting.
  const deny =
    'import ctypes, os, sys; ctypes.CDLL(None).prctl(65, 1, 0, 0, 0) and sys.exit(77); os.execv(sys.argv[1], sys.argv[1:])';
  const { error, status, stderr } = spawnSync('python3', ['-c', deny, BINARY, '--version']);
  skip(
    error !== undefined || status === 77 || process.platform !== 'linux',
    'needs Python and Linux 6.3',
  );
  expect([status, String(stderr)]).toEqual([
    1,
    expect.stringMatching(/^binnacle: .*MemoryDenyWriteExecute=no/),
  ]);
});
