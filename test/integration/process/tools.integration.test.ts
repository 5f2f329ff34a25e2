// Shell scripts print the same and exit with the same status whether etcdctl is etcd's or Binnacle.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startForwardProxy } from '../backup/forward-proxy.ts';
import { canCompare, Installation, sendHarmlessSignals, type Member } from './installation.ts';

const { raw } = String;
const TIMEOUT = `--endpoints 127.0.0.1:$CLOSED_PORT --command-timeout=1s --dial-timeout=1s 2>&1 | grep -vE '^(Warning:|[{])'; exit $PIPESTATUS`;

/** Each script, with the status that both must exit with. */
const SCRIPTS: readonly (readonly [string, number])[] = [
  [
    raw`for k in $'b\xfe' $'b\xff' $'b\xef\xbf\xbd'; do etcdctl put $k $'caf\xe9'; done; etcdctl del $'b\xfe' $'b\xff' --prev-kv; etcdctl del b --prefix --prev-kv`,
    0,
  ],
  [
    raw`etcdctl role add r; etcdctl role grant-permission r read $'\x80'; etcdctl role get r; etcdctl role delete r`,
    0,
  ],
  ['etcdctl --endpoints "[127.0.0.1]:$PORT" put k "" --prev-kv=false ""', 0],
  ['etcdctl "" member list ""', 0],
  ['etcdctl endpoint health --cluster true >/dev/null', 0],
  ['source <(etcdctl completion bash); complete -p etcdctl | wc -l', 0],
  ['etcdutl completion zsh | grep -c "^compdef _etcdutl etcdutl"', 0],
  ['mkdir gone; cd gone; rmdir ../gone; etcdctl get probe', 0],
  ['etcdctl get probe <&- >&- 2>&-', 0],
  ['etcdctl get 2>/dev/full', 128],
  ['etcdctl get probe --wrong >/dev/null', 1],
  ['etcdctl get probe --limit=x >/dev/null', 1],
  ['etcdctl wrong >/dev/null', 1],
  [
    'printf %0900000d 0 | etcdctl put large; etcdctl get large | wc -c; set -o pipefail; etcdctl get large | head -c 5',
    141,
  ],
  ['etcdctl check perf --prefix probe', 3],
  [
    `set -o pipefail; etcdctl check datascale --auto-defrag | sed 's/: .* MB/: MB/'; etcdctl del /etcdctl --prefix`,
    0,
  ],
  ['umask 0; etcdctl snapshot save s.db >/dev/null; stat -c %a s.db', 0],
  [
    `etcdctl lock l -- sh -c 'cat /proc/$PPID/comm; grep flags /proc/self/fdinfo/1; exit 7' | cat; exit $PIPESTATUS`,
    7,
  ],
  [`nohup etcdctl lock l -- sh -c 'kill -HUP $PPID $$; echo alive'`, 0],
  [`etcdctl lock l -- grep -E 'Sig(Ign|Blk)' /proc/self/status`, 0],
  [`etcdctl lock l -- env | cut -d= -f1 | grep -E '^(BINNACLE|MALLOC|NODE)_' | sort`, 0],
  [`name=a node=b root=c main=d etcdctl lock l -- sh -c 'echo $name $node $root $main'`, 0],
  ['etcdctl --debug=false put completion bash', 0],
  ['PATH=$PWD etcdctl get probe', 0],
  ['etcdctl --user "" completion bash | grep -c "^ *complete .* etcdctl" >/dev/null', 0],
  ['etcdctl options | grep -c -- --dial-timeout', 0],
  ['etcdctl member | grep -cm1 " promote "', 0],
  [`etcdctl get probe ${TIMEOUT}`, 1],
  [`etcdctl lease grant 5 ${TIMEOUT}`, 1],
  [`etcdctl endpoint health ${TIMEOUT}`, 1],
  [`etcdctl endpoint status ${TIMEOUT}`, 1],
  [`etcdctl snapshot save s.db ${TIMEOUT}`, 5],
];

if (!canCompare) console.log('skipped: comparing processes requires Linux and etcd');

describe.skipIf(!canCompare)('etcdctl (needs Linux and etcd)', () => {
  let etcd: Installation, binnacle: Installation;
  let member: Member;
  let variables: Record<string, string>;
  beforeAll(async () => {
    etcd = new Installation('etcd');
    binnacle = new Installation('binnacle');
    member = await etcd.member();
    variables = {
      PORT: String(member.port),
      CLOSED_PORT: String(await freePort()),
      ETCDCTL_ENDPOINTS: `127.0.0.1:${member.port}`,
      ETCDCTL_COMMAND_TIMEOUT: '60s',
      ETCDCTL_DIAL_TIMEOUT: '60s',
    };
  });
  afterAll(() => Promise.all([etcd.remove(), binnacle.remove()]));

  async function run(site: Installation, script: string) {
    // etcdctl rejects a flag that is also set by a variable.
    const unset = script.includes('--endpoints') ? 'unset ${!ETCDCTL@}; ' : '';
    const running = site.start(unset + script, variables);
    return { status: await running.ended, output: running.output() };
  }

  test.each(SCRIPTS)('%s', { timeout: 600_000 }, async (script, status) => {
    const expected = await run(etcd, script);
    expect(expected.status).toBe(status);
    expect(await run(binnacle, script)).toEqual(expected);
  });

  test.each([
    ['watch probe --rev 1', 'SIGTERM', 'SIGTERM'],
    ['watch probe --rev 1', 'SIGINT', 'SIGINT'],
    ['lock held', 'SIGTERM', 0],
  ] as const)('%s ignores unused signals, and %s ends it with %s', async (line, signal, status) => {
    for (const site of [etcd, binnacle]) {
      const running = site.start(`exec etcdctl ${line}`, variables);
      await eventually('output', () => running.output() !== '');
      sendHarmlessSignals(running);
      running.child.kill(signal);
      expect(await running.ended).toBe(status);
    }
  });

  test('HTTPS_PROXY is used, except for loopback', async () => {
    for (const site of [etcd, binnacle]) {
      using proxy = await startForwardProxy('me:p@ss');
      const get = `HTTPS_PROXY=http://me:p%40ss@${proxy.address} etcdctl get probe --command-timeout=60s --dial-timeout=60s --endpoints`;
      expect((await run(site, `${get} localhost:$PORT`)).output).toBe('probe\n\n');
      expect(proxy.ports.size).toBe(0);
      expect((await run(site, `${get} member.invalid:$PORT`)).output).toBe('probe\n\n');
    }
  });

  test.each([
    [raw`etcdctl lock $'\xff' true`, 'not valid UTF-8'],
    [raw`etcdctl get k --user $'root:\xff'`, 'not valid UTF-8'],
    [raw`ETCDCTL_WATCH_KEY=$'\xff' etcdctl watch`, 'ETCDCTL_WATCH_KEY is not valid UTF-8'],
    [raw`etcd --version --data-dir $'\xff'`, 'not valid UTF-8'],
    ['etcdctl put k two words', 'too many arguments'],
    ['etcdctl get probe >/dev/full', 'ENOSPC'],
  ])('only Binnacle rejects %s', async (script, message) => {
    const { status, output } = await run(binnacle, `exec 2>&1; ${script}`);
    expect(output).toContain(message);
    expect(status).toBeGreaterThan(0);
  });

  test('a working directory that is not UTF-8 is not mistaken for another', async () => {
    const restore = 'etcdctl snapshot save s.db >/dev/null && etcdutl snapshot restore s.db 2>&1';
    const script = raw`mkdir -p odd/$'\xff'; cd odd/$'\xff'; ${restore}; ls .. | wc -l`;
    expect((await run(binnacle, script)).output).toMatch(
      /working directory is not valid UTF-8.*\n1\n$/,
    );
  });

  test('completion offers the commands of etcdctl', async () => {
    const typed = 'COMP_WORDS=(etcdctl member pro) COMP_CWORD=2';
    const script = `source <(etcdctl completion bash); ${typed}; _etcdctl; echo $COMPREPLY`;
    expect((await run(binnacle, script)).output).toBe('promote\n');
  });
});
