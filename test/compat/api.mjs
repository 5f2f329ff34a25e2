// api.mjs COMPILER-CHECKOUT CHECKOUT: prints the public TypeScript API, one name per line.
// Every name must remain. Its declaration follows a tab, and a change there is only reported.
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { isKnownBreak } from './known-breaks.mjs';

const [compilerFrom, checkout] = process.argv.slice(2);
const ts = createRequire(`${compilerFrom}/package.json`)('typescript');
const entry = (folder, read) =>
  join(
    checkout,
    folder,
    read(JSON.parse(fs.readFileSync(join(checkout, folder, 'package.json'), 'utf8'))),
  );
const ENTRIES = {
  client: entry('node', ({ exports }) => exports['./client']),
  components: entry('infra', ({ types }) => types),
};
if (JSON.parse(fs.readFileSync(join(checkout, 'node/package.json'), 'utf8')).exports['./testing'])
  ENTRIES.testing = entry('node', ({ exports }) => exports['./testing']);
const program = ts.createProgram(Object.values(ENTRIES), {
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  types: ['node'],
  typeRoots: [join(checkout, 'node_modules/@types')],
});
const checker = program.getTypeChecker();
const lines = new Set();
const isOwn = (symbol) =>
  symbol.declarations?.some((each) => !each.getSourceFile().fileName.includes('node_modules')) ??
  false;
const HIDDEN = ts.ModifierFlags.Private | ts.ModifierFlags.Protected;
const isPrivate = (symbol) =>
  symbol.declarations?.some(
    (each) =>
      (each.name && ts.isPrivateIdentifier(each.name)) ||
      ts.getCombinedModifierFlags(each) & HIDDEN,
  );
const tidy = (text) => text.replace(/import\("[^"]*"\)\./g, '').replace(/\s+/g, ' ');
const text = (type, at) => tidy(checker.typeToString(type, at, ts.TypeFormatFlags.NoTruncation));

function describe(path, type, at, depth) {
  const own = checker.getNonNullableType(type);
  for (const one of own.isUnion() ? own.types : [own]) {
    if (one.isStringLiteral()) lines.add(`${path} = ${one.value}`);
    if (!(one.flags & ts.TypeFlags.Object) || depth > 3) continue;
    for (const member of checker.getPropertiesOfType(one)) {
      if (!isOwn(member) || isPrivate(member)) continue;
      const is = checker.getTypeOfSymbolAtLocation(member, at);
      const name = `${path}.${member.name.replace(/^__@(\w+)@\d+$/, '[$1]')}`;
      lines.add(`${name}${member.flags & ts.SymbolFlags.Optional ? '?' : ''}\t${text(is, at)}`);
      // Named types are described under their own name.
      const inner = checker.getNonNullableType(is);
      if (
        inner.isUnion() ||
        (inner.symbol?.name === '__type' && inner.getCallSignatures().length === 0)
      )
        describe(name, inner, at, depth + 1);
    }
  }
}

for (const [module, file] of Object.entries(ENTRIES)) {
  const source = program.getSourceFile(file);
  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(source))) {
    const symbol =
      exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const path = `${module}: ${exported.name}`;
    lines.add(path);
    if (symbol.flags & ts.SymbolFlags.Type)
      describe(path, checker.getDeclaredTypeOfSymbol(symbol), source, 0);
    if (symbol.flags & ts.SymbolFlags.Value) {
      const value = checker.getTypeOfSymbolAtLocation(symbol, source);
      for (const signature of [...value.getCallSignatures(), ...value.getConstructSignatures()]) {
        const shown = checker.signatureToString(signature, source, ts.TypeFormatFlags.NoTruncation);
        lines.add(`${path}()\t${tidy(shown)}`);
      }
      describe(path, value, source, 0);
    }
  }
}
const promised = [...lines].filter((line) => !isKnownBreak(checkout, `removed: ${line}`));
fs.writeSync(1, `${promised.sort().join('\n')}\n`);
