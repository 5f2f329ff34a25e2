// Commands in the pages, the help, the chart's notes and messages can be pasted into bash and zsh,
// on Linux and macOS. The examples of the help are checked in the reference pages that repeat them.
import ts from 'typescript';
import { expect, test } from 'vitest';
import { blocksOf } from '../support/manual.ts';
import { pastingProblems } from './pasting.ts';
import { allFiles, eachNode, isTest, lineOf, sources, syntaxOf, textOf } from './tree.ts';
import { shellTextsOf } from './typed-commands.ts';

/** These pages are followed on a Linux node. */
const LINUX_PAGES = [
  'docs/alerts/peer-link-broken.md',
  'docs/tasks/protect-a-control-plane.md',
  'docs/tasks/run-kubernetes.md',
  'docs/tasks/systemd.md',
];

const PROGRAM = '(?:binnacle|kubectl|etcdctl|helm|pulumi|npm|npx|docker|kind|cosign|openssl|mv)';
/** In a message, a command is quoted, is on a line of its own, or follows a colon. */
const ADVICE = new RegExp(
  `(?<quote>[\`"'])(?<quoted>${PROGRAM} .*?)\\k<quote>|(?:^ *|: )(?<rest>${PROGRAM} .*?)(?=[.;] |$)`,
  'gm',
);

const adviceIn = (message: string): string[] =>
  [...message.matchAll(ADVICE)].map(({ groups }) => groups!['quoted'] ?? groups!['rest']!);

const problemsAt = (place: string, text: string, isForLinuxNode = false): string[] =>
  pastingProblems(text, isForLinuxNode).map((problem) => `${place}: ${problem}: ${text}`);

/** The text of a string literal, with `X` for each interpolated value. */
function literalOf(node: ts.Node): string {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isTemplateExpression(node)) return '';
  return [node.head, ...node.templateSpans.map(({ literal }) => literal)]
    .map(({ text }) => text)
    .join('X');
}

test('the commands of every page can be pasted', () => {
  const problems = allFiles
    .filter((path) => path.endsWith('.md'))
    .flatMap((page) =>
      shellTextsOf(textOf(page)).flatMap(({ line, text }) =>
        problemsAt(`${page}:${line}`, text, LINUX_PAGES.includes(page)),
      ),
    );
  expect(problems).toEqual([]);
});

test('no block deploys with both Pulumi and Helm, because pasting it would run both', () => {
  const mixed = allFiles
    .filter((path) => path.endsWith('.md'))
    .flatMap((page) => blocksOf(page))
    .filter(({ text }) => /\bpulumi up\b/.test(text) && /^helm .*(upgrade|install)/m.test(text));
  expect(mixed.map(({ id }) => id)).toEqual([]);
});

test("the commands in the chart's notes and errors can be pasted", () => {
  const commands = allFiles
    .filter((path) => path.startsWith('helm/binnacle/templates/'))
    .flatMap((path) => {
      const rendered = textOf(path)
        .replaceAll('{{ $upgrade }}', 'helm upgrade')
        .replaceAll(/\{\{(?:"(?:\\.|[^"\\])*"|.)*?\}\}/gs, 'X');
      return adviceIn(rendered).map((text) => ({ path, text }));
    });
  expect(commands.length).toBeGreaterThan(15);
  expect(commands.flatMap(({ path, text }) => problemsAt(path, text))).toEqual([]);
});

test('the commands that messages advise can be pasted', () => {
  const commands: { place: string; text: string }[] = [];
  const mentionsProgram = new RegExp(`${PROGRAM} [a-z-]`);
  for (const path of sources) {
    if (path.startsWith('test/') || isTest(path) || !mentionsProgram.test(textOf(path))) continue;
    const file = syntaxOf(path);
    eachNode(file, (node) => {
      for (const text of adviceIn(literalOf(node)))
        commands.push({ place: `${path}:${lineOf(file, node)}`, text });
    });
  }
  // A synopsis has optional parts in brackets, and is not meant to be pasted.
  const advice = commands.filter(({ text }) => !/ \[(-|[A-Z]|flags|arguments)/.test(text));
  expect(advice.length).toBeGreaterThan(200);
  expect(advice.flatMap(({ place, text }) => problemsAt(place, text))).toEqual([]);
});

test('every installation from git is allowed by npm 12', () => {
  const installations = allFiles
    .filter((path) => path.endsWith('.md'))
    .flatMap((page) => shellTextsOf(textOf(page)))
    .flatMap(({ text }) => text.match(/npm install .*git\+.*/g) ?? []);
  expect(installations).not.toEqual([]);
  expect(installations.filter((line) => !line.includes(' --allow-git='))).toEqual([]);
});

test.each([
  ['npm start   # the first run installs', 'no comments'],
  ['# Start\nnpm start', 'no comments'],
  ['pulumi config set --path a[0].b c', 'pattern'],
  ['curl http://localhost/a?b=c', 'pattern'],
  ['binnacle ctl get /a/*', 'pattern'],
  ['helm install a b --set c={d,e}', 'braces'],
  ['kubectl get pod -o jsonpath={.a}', 'braces'],
  ['kubectl logs <pod>', 'redirection'],
  ['binnacle ctl put a =b', '=word'],
  ['status=$(binnacle status)', 'special in zsh'],
  ['binnacle ctl put a "b!c"', 'history'],
  ['docker pull "$IMAGE:latest"', 'modifier'],
  ['FLAGS="-n db"; kubectl $FLAGS get pods', 'splits'],
  ['source <(binnacle completion bash)', 'bash 3.2'],
  ['kubectl -n db binnacle status', 'plugin'],
  ['sudo sed -i s/a/b/ file', 'sed -i'],
  ['key=$(base64 -w0 file)', 'base64 -w0'],
  ['until timeout 5 binnacle status; do sleep 1; done', 'no timeout'],
])('%j is reported', (text, problem) => {
  expect(pastingProblems(text).join()).toContain(problem);
});

test.each([
  `pulumi config set --path 'a[0].b' "c # d" && curl 'http://localhost/a?b=c#d'`,
  'kubectl binnacle -n db status; kubectl -n db exec binnacle-0 -- binnacle doctor',
  'kubectl apply -f - <<EOF\nargs: [a, b] # c\nEOF',
  'copy=$name; [ -f "$copy" ] && docker pull "${IMAGE}:latest"',
])('%j is accepted', (text) => {
  expect(pastingProblems(text)).toEqual([]);
});
