import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { DnsServer } from '../testing/dns-server.ts';
import { NameResolver } from './resolver.ts';
import {
  parseHosts,
  parseResolvConf,
  parseSources,
  searchNames,
  type DnsConfig,
} from './system-config.ts';

describe('NameResolver', () => {
  let server: DnsServer;
  let config: DnsConfig;
  let resolver: NameResolver;
  const addressesOf = async (host: string) =>
    (await resolver.addresses(host)).map(({ address }) => address);

  beforeEach(async () => {
    server = new DnsServer();
    config = {
      search: ['other.test', 'lab.test'],
      ndots: 1,
      timeoutMs: 600_000,
      attempts: 5,
      hosts: parseHosts('0:0::1 box\n127.0.0.9 box Alias # comment\n127.0.0.9 third.\n'),
      sources: ['files', 'dns'],
      servers: [await server.listen()],
    };
    resolver = new NameResolver(() => config);
  });
  afterEach(() => {
    resolver.close();
    server.close();
  });

  it('resolves a name while others get no response, with one query for each', async () => {
    const dead = Array.from({ length: 8 }, (_, index) => `dead${index}.test`);
    for (const name of dead) server.zone.set(name, { drops: 'all' });
    server.zone.set('live.test', { a: ['127.0.0.2'] });
    const pending = Promise.allSettled(dead.flatMap((name) => [name, name]).map(addressesOf));
    const live = await Promise.all(['live.test', 'live.test'].map(addressesOf));
    expect(live).toEqual([['127.0.0.2'], ['127.0.0.2']]);
    expect(server.queried.filter((name) => name === 'live.test')).toHaveLength(1);
    resolver.close();
    expect((await pending).filter(({ status }) => status === 'rejected')).toHaveLength(16);
  });

  it.each([
    ['SERVFAIL', 2],
    ['REFUSED', 5],
  ])('queries the next name server after %s', async (_, failure) => {
    const broken = new DnsServer();
    onTestFinished(() => broken.close());
    config = { ...config, search: [], servers: [await broken.listen(), ...(config.servers ?? [])] };
    const names = ['n1.test', 'n2.test', '_etcd._tcp.test', '2.0.0.127.in-addr.arpa'];
    for (const name of names) broken.zone.set(name, { failure });
    server.zone.set('n1.test', { a: ['127.0.0.2'] });
    server.zone.set('n2.test', { failure });
    server.zone.set('_etcd._tcp.test', { srv: [{ name: 'n1.test', port: 1 }] });
    server.zone.set('2.0.0.127.in-addr.arpa', { ptr: ['n1.test'] });
    expect(await addressesOf('n1.test')).toEqual(['127.0.0.2']);
    expect(await resolver.srv('_etcd._tcp.test')).toMatchObject([{ name: 'n1.test' }]);
    expect(await resolver.names('127.0.0.2')).toEqual(['n1.test']);
    await expect(addressesOf('n2.test')).rejects.toMatchObject({ code: 'EAI_AGAIN' });
    // "No such name" is final.
    server.zone.set('n3.test', { a: ['127.0.0.3'] });
    await expect(addressesOf('n3.test')).rejects.toMatchObject({ code: 'ENOTFOUND' });
  });

  it('completes short names of hosts and services from the search list', async () => {
    server.zone.set('n1.lab.test', { a: ['127.0.0.2'] });
    server.zone.set('_etcd._tcp.db.lab.test', { srv: [{ name: 'n1.lab.test', port: 1 }] });
    expect(await addressesOf('n1')).toEqual(['127.0.0.2']);
    expect(await resolver.srv('_etcd._tcp.db')).toMatchObject([{ name: 'n1.lab.test', port: 1 }]);
    await expect(addressesOf('n1.')).rejects.toThrow('lookup n1.: no such host');
  });

  it('prefers the hosts file, ignores case, and lists IPv4 first', async () => {
    expect(await addressesOf('box')).toEqual(['127.0.0.9', '::1']);
    expect(await addressesOf('ALIAS.')).toEqual(['127.0.0.9']);
    expect(await addressesOf('localhost')).toEqual(['127.0.0.1', '::1']);
    expect(server.queried).toEqual([]);
  });

  it('finds every name of an address', async () => {
    server.zone.set('2.0.0.127.in-addr.arpa', { ptr: ['a.test', 'b.test'] });
    server.zone.set(`2.${'0.'.repeat(29)}d.f.ip6.arpa`, { ptr: ['six.test'] });
    expect(await resolver.names('::ffff:127.0.0.9')).toEqual(['box', 'Alias', 'third']);
    expect(await resolver.names('127.0.0.2')).toEqual(['a.test', 'b.test']);
    expect(await resolver.names('fd00::2')).toEqual(['six.test']);
  });

  it('does not wait for a server that ignores AAAA queries', async () => {
    server.zone.set('old.test', { a: ['127.0.0.2'], drops: 'aaaa' });
    expect(await addressesOf('old.test')).toEqual(['127.0.0.2']);
  });

  it('reports a timeout as temporary, and does not remember failures', async () => {
    server.zone.set('late.test', { drops: 'all' });
    const patient = config;
    config = { ...config, timeoutMs: 50, attempts: 1 };
    await expect(addressesOf('late.test')).rejects.toMatchObject({
      code: 'EAI_AGAIN',
      message: 'lookup late.test: i/o timeout',
    });
    config = patient;
    server.zone.set('late.test', { a: ['127.0.0.2'] });
    expect(await addressesOf('late.test')).toEqual(['127.0.0.2']);
  });

  it('uses the C library where the machine has other sources', async () => {
    config = { ...config, sources: ['system'] };
    expect(await addressesOf('localhost')).toContain('127.0.0.1');
    expect(server.queried).toEqual([]);
  });
});

describe('system configuration', () => {
  it('orders the search list by ndots', () => {
    const conf = parseResolvConf(
      'domain x\nsearch a. b ; c\r\noptions ndots:2 timeout:1\n',
      {},
      'h',
    );
    expect(conf).toEqual({ search: ['a', 'b'], ndots: 2, timeoutMs: 1000, attempts: 2 });
    expect(searchNames('n.db', conf)).toEqual(['n.db.a', 'n.db.b', 'n.db']);
    expect(searchNames('n.db.x', conf)).toEqual(['n.db.x', 'n.db.x.a', 'n.db.x.b']);
  });

  it("defaults to the machine's domain, and lets the environment override the file", () => {
    expect(parseResolvConf('', {}, 'h.lab.test').search).toEqual(['lab.test']);
    const environment = { LOCALDOMAIN: 'x y', RES_OPTIONS: 'ndots:99' };
    expect(parseResolvConf('search a', environment, 'h')).toMatchObject({
      search: ['x', 'y'],
      ndots: 15,
    });
  });

  it.each([
    ['', ['files', 'dns']],
    ['hosts: dns files # mdns', ['dns', 'files']],
    ['hosts: files mdns4_minimal [NOTFOUND=return] dns', ['files', 'dns', 'system']],
    ['hosts: mymachines resolve [!UNAVAIL=return] files', ['files', 'dns', 'system']],
  ])('reads the sources in "%s"', (text, sources) => {
    expect(parseSources(text)).toEqual(sources);
  });

  it('tolerates any content', async () => {
    const word = fc.constantFrom(
      'hosts:',
      'options ',
      'ndots:',
      'search ',
      '::',
      '1',
      '.',
      '%',
      'f',
      '[',
      '#',
      ' ',
      '\n',
    );
    await fc.assert(
      fc.property(fc.string({ unit: word }), (text) => {
        expect(parseResolvConf(text, {}, 'h').ndots).toBeLessThanOrEqual(15);
        expect(parseSources(text)).not.toEqual([]);
        for (const { address } of parseHosts(text)) expect(address).toMatch(/[:.]/);
      }),
      { numRuns: 500 },
    );
  });
});
