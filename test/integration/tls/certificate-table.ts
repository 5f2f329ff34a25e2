// Certificates and names, with what etcd does with each. certificate-parity.integration.test.ts runs the
// table against etcd and Binnacle.
import {
  extension,
  issue,
  type Issued,
  type Wanted,
} from '../../../node/src/foundation/platform/testing/certificate-issuer.ts';

const { ca, notCa, keyUsage, extendedUsage, names, raw } = extension;

export interface Row {
  readonly title: string;
  /** The leaf, then the intermediates that are sent with it. */
  readonly cert: string;
  readonly key: string;
  /** Whether etcd accepts it from a server that was dialed as `host`. */
  readonly asServer: boolean;
  /** Whether etcd accepts it on the client port. */
  readonly asClient: boolean;
  /** Whether etcd accepts it on the peer port, from 127.0.0.1. */
  readonly asPeer: boolean;
  readonly host: string;
  /** A documented difference: Binnacle accepts it in no role, or in every role. */
  readonly binnacle?: boolean;
}

export interface Table {
  /** The trusted CA file. */
  readonly trusted: string;
  /** An ordinary certificate for the programs under test. */
  readonly own: Issued;
  readonly rows: readonly Row[];
  /** Client certificates, and whether they are valid for one of ALLOWED_HOSTS. */
  readonly nameRows: readonly Row[];
}

export const ALLOWED_HOSTS = [
  'n1.db.test',
  'n2.etcd',
  'Upper.Test',
  'dot.test.',
  'a_b.test',
  '::1',
];

const HERE = names('ip:127.0.0.1');
const BAD_USAGE = keyUsage('keyEncipherment');
const YES = { asServer: true, asClient: true, asPeer: true };
const NO = { asServer: false, asClient: false, asPeer: false };
const EXPIRED = [-3, -2] as const;

type Verdicts = Pick<Row, keyof typeof YES | 'binnacle'> & { readonly host?: string };

class Builder {
  readonly trusted: Issued[] = [];
  readonly rows: Row[] = [];
  #count = 0;

  /** A CA that is not in the trusted file. */
  ca(wanted: Wanted = {}): Promise<Issued> {
    return issue({ name: `CN=ca${this.#count++}`, extensions: [ca()], ...wanted });
  }

  async anchor(wanted: Wanted = {}): Promise<Issued> {
    const issued = await this.ca(wanted);
    this.trusted.push(issued);
    return issued;
  }

  async add(title: string, verdicts: Verdicts, wanted: Wanted, sent: readonly Issued[] = []) {
    const leaf = await issue({ extensions: [HERE], ...wanted });
    const cert = [leaf, ...sent].map((each) => each.cert).join('');
    this.rows.push({ title, cert, key: leaf.key, host: '127.0.0.1', ...verdicts });
    return leaf;
  }

  /**
   * Adds the row twice, because with an unusual key usage OpenSSL's result is not the final one.
   */
  async addChain(title: string, verdicts: Verdicts, wanted: Wanted, sent: readonly Issued[] = []) {
    await this.add(title, verdicts, wanted, sent);
    const extensions = [...(wanted.extensions ?? [HERE]), keyUsage('nonRepudiation')];
    await this.add(`${title}, odd key usage`, verdicts, { ...wanted, extensions }, sent);
  }
}

export async function certificateTable(): Promise<Table> {
  const table = new Builder();
  const root = await table.anchor();
  const own = await table.add('ordinary', YES, { issuer: root });
  await addLeaves(table, root);
  await addAnchors(table);
  await addIntermediates(table, root);
  await addServerNames(table, root);
  const trusted = table.trusted.map(({ cert }) => cert).join('');
  return { trusted, own, rows: table.rows, nameRows: await nameRows(root) };
}

async function addLeaves(table: Builder, issuer: Issued): Promise<void> {
  const having = (...more: ReturnType<typeof raw>[]) => ({ issuer, extensions: [HERE, ...more] });
  await table.add('RSA, keyEncipherment only', YES, { ...having(BAD_USAGE), rsaBits: 2048 });
  await table.add('any extended key usage', YES, having(extendedUsage('any')));
  await table.add(
    'Netscape type email',
    YES,
    having(raw('2.16.840.1.113730.1.1', false, '03020520')),
  );
  await table.addChain(
    'server usage only',
    { ...NO, asServer: true },
    having(extendedUsage('server')),
  );
  await table.addChain(
    'client usage only',
    { ...YES, asServer: false },
    having(extendedUsage('client')),
  );
  await table.addChain('unknown critical extension', NO, having(raw('1.2.3.4', true, '0500')));
  await table.addChain('expired', NO, { issuer, days: EXPIRED });
  await table.addChain('not yet valid', NO, { issuer, days: [1, 2] });
  await table.addChain('signed with SHA-1', NO, { issuer, hash: 'SHA-1' });
  await table.addChain('self-signed', NO, {});
  await table.addChain('forged issuer', NO, { issuer: await table.ca({ name: issuer.name }) });
  await table.add('1024-bit RSA key', { ...YES, binnacle: false }, { issuer, rsaBits: 1024 });
}

async function addAnchors(table: Builder): Promise<void> {
  const outside = await table.ca();
  const team = await table.anchor({ issuer: outside });
  await table.addChain('trusted intermediate', YES, { issuer: team });
  await table.addChain('trusted intermediate, root sent', YES, { issuer: team }, [team, outside]);
  const sibling = await table.ca({ issuer: outside });
  await table.addChain('its untrusted sibling', NO, { issuer: sibling }, [sibling, outside]);
  table.trusted.push(await table.add('trusted leaf', YES, { issuer: outside }));
  table.trusted.push(await table.add('trusted self-signed leaf', YES, { name: 'CN=self' }));

  const oldRoot = await table.anchor({ days: EXPIRED });
  await table.addChain('expired root', NO, { issuer: oldRoot });
  await table.addChain('trusted intermediate of an expired root', YES, {
    issuer: await table.anchor({ issuer: oldRoot }),
  });
  for (const which of ['first', 'second'])
    await table.add(`${which} of two CAs with one name`, YES, {
      issuer: await table.anchor({ name: 'CN=rotated' }),
    });
  const subjectKeyId = raw('2.5.29.14', false, '040101');
  await table.add('stale authority key identifier', YES, {
    issuer: await table.anchor({ extensions: [ca(), subjectKeyId] }),
    extensions: [HERE, raw('2.5.29.35', false, '3003800102')],
  });
  await table.addChain('anchor is not a CA', NO, {
    issuer: await table.anchor({ extensions: [notCa()] }),
  });
  await table.addChain('anchor may not sign', NO, {
    issuer: await table.anchor({ extensions: [ca(), keyUsage('digitalSignature')] }),
  });
  await table.add(
    'root without basic constraints',
    { ...NO, binnacle: true },
    { issuer: await table.anchor({ extensions: [keyUsage('keyCertSign')] }) },
  );
}

async function addIntermediates(table: Builder, root: Issued): Promise<void> {
  const through = async (title: string, verdicts: Verdicts, wanted: Wanted): Promise<void> => {
    const issuer = await table.ca({ issuer: root, ...wanted });
    await table.addChain(title, verdicts, { issuer }, [issuer]);
  };
  await through('intermediate sent', YES, {});
  await through('expired intermediate', NO, { days: EXPIRED });
  await through('intermediate is not a CA', NO, { extensions: [notCa()] });
  await through('intermediate without basic constraints', NO, { extensions: [HERE] });
  await through('forged intermediate', NO, { issuer: await table.ca({ name: root.name }) });
  await through('path too long', NO, { issuer: await table.anchor({ extensions: [ca(0)] }) });
  await through('path as long as allowed', YES, {
    issuer: await table.anchor({ extensions: [ca(1)] }),
  });
  await through(
    'intermediate for servers only',
    { ...NO, asServer: true },
    { extensions: [ca(), extendedUsage('server')] },
  );
  const permitting = (network: string) => ({
    extensions: [ca(), raw('2.5.29.30', true, `300ea00c300a8708${network}ff000000`)],
  });
  await through('outside the name constraints', NO, permitting('0a000000'));
  const constrained = await table.ca({ issuer: root, ...permitting('7f000000') });
  await table.add('within the name constraints', YES, { issuer: constrained }, [constrained]);
  const upper = await table.ca({ issuer: root });
  const lower = await table.ca({ issuer: upper });
  await table.addChain('two intermediates', YES, { issuer: lower }, [lower, upper]);
  await table.add('intermediates out of order', YES, { issuer: lower }, [upper, lower]);
  await table.addChain('intermediate missing', NO, { issuer: lower }, [lower]);
}

async function addServerNames(table: Builder, issuer: Issued): Promise<void> {
  const host = 'localhost';
  const named = (...all: string[]) => ({ issuer, extensions: [names(...all)] });
  const onlyAsClient = { ...NO, asClient: true };
  const notAsServer = { ...YES, asServer: false };
  await table.addChain('host name', { ...YES, host }, named('dns:localhost'));
  await table.add('host name in upper case', { ...YES, host }, named('dns:LOCALHOST'));
  await table.addChain(
    'common name only',
    { ...notAsServer, host },
    { issuer, name: 'CN=localhost', extensions: [notCa()] },
  );
  await table.add(
    'common name and an address',
    { ...notAsServer, host },
    { issuer, name: 'CN=localhost' },
  );
  await table.add('host name, dialed by address', notAsServer, named('dns:localhost'));
  await table.add('address as a DNS name', notAsServer, named('dns:127.0.0.1'));
  await table.addChain('another address', onlyAsClient, named('ip:127.0.0.2'));
}

async function nameRows(issuer: Issued): Promise<Row[]> {
  const table = new Builder();
  const valid = [
    'n1.db.test',
    'N1.DB.test',
    '*.db.test',
    '*.etcd',
    'upper.test',
    'dot.test',
    'a_b.test',
  ];
  const invalid = [
    'n*.db.test',
    'n1.*.test',
    '*.*.test',
    '*',
    '*.n1.db.test',
    'db.test',
    'n1.db.test.',
    'x, DNS:n1.db.test',
    '::1',
  ];
  for (const name of [...valid, ...invalid])
    await table.add(name, valid.includes(name) ? YES : NO, {
      issuer,
      extensions: [names(`dns:${name}`)],
    });
  await table.add('IPv6 address', YES, { issuer, extensions: [names('ip:::1')] });
  await table.add('common name', NO, { issuer, name: 'CN=n1.db.test', extensions: [notCa()] });
  return table.rows;
}
