// http.mjs OLD OLD-URL MAIN-URL: sends the same HTTP requests to both versions. Fields and metrics
// may be added but not removed.
import * as fs from 'node:fs';

const [old, oldUrl, mainUrl] = process.argv.slice(2);
const problems = [];
// Streaming routes never finish, so only their presence is checked.
const isStream = (path) => /watch|keepalive|observe|campaign|lock\/lock/.test(path);
async function ask(url, path, init) {
  const signal = AbortSignal.timeout(isStream(path) ? 2_000 : 60_000);
  try {
    const answer = await fetch(url + path, { ...init, signal });
    const text = await answer.text().catch(() => '');
    return { status: answer.status, text };
  } catch {
    return { status: isStream(path) ? 'a stream' : 'no response', text: '' };
  }
}
/** Paths of the fields, and the values of those that programs match on. */
function fields(value, at = '') {
  if (typeof value !== 'object' || value === null)
    return [/code|message|error|health|reason/.test(at) ? `${at}=${value}` : at];
  return Object.entries(value).flatMap(([key, each]) =>
    fields(each, Array.isArray(value) ? `${at}[]` : `${at}.${key}`),
  );
}
const parts = (text) =>
  text
    .trim()
    .split('\n')
    .flatMap((line) => {
      // a stream has one object per line
      try {
        return fields(JSON.parse(line));
      } catch {
        return [line.replace(/\d+/g, 'N')];
      }
    });
async function compare(path, init) {
  const [was, is] = [await ask(oldUrl, path, init), await ask(mainUrl, path, init)];
  if (isStream(path) && is.status !== 404) return;
  if (was.status !== is.status)
    return void problems.push(
      `${path}: was ${was.status}, is ${is.status} ${is.text.slice(0, 100).trim()}`,
    );
  const now = new Set(parts(is.text));
  const gone = new Set(parts(was.text).filter((part) => !now.has(part)));
  for (const part of gone) problems.push(`removed: ${part} of ${path}`);
}

const checks = ['serializable_read', 'data_corruption', 'linearizable_read', 'non_learner'];
const pages = [
  '/health',
  '/health?serializable=true',
  '/health?exclude=NOSPACE',
  '/livez',
  '/livez?verbose',
  '/livez/serializable_read',
  '/readyz',
  '/readyz?verbose',
  ...checks.map((check) => `/readyz/${check}`),
  '/version',
  '/nothing',
];
for (const page of pages) await compare(page);
const source = fs.readFileSync(`${old}/node/src/rpc/gateway/routes.ts`, 'utf8');
const routes = [...source.matchAll(/\['([a-z/-]+)', /g)].map(([, route]) => route);
for (const route of routes) await compare(`/v3/${route}`, { method: 'POST', body: '{}' });
await compare('/v3/kv/put', { method: 'POST', body: '{"key": "YQ==", "value": "YQ=="}' });
await compare('/v3/kv/range', { method: 'POST', body: '{"key": "YQ=="}' });

const metrics = (text) => [
  ...[...text.matchAll(/^# TYPE (\S+ \S+)$/gm)].map(([, type]) => type),
  ...[...text.matchAll(/^(\w+)\{(.*)\} /gm)].flatMap(([, name, labels]) =>
    [...labels.matchAll(/(\w+)="/g)].map(([, label]) => `${name}{${label}}`),
  ),
];
const [was, is] = [
  metrics((await ask(oldUrl, '/metrics')).text),
  new Set(metrics((await ask(mainUrl, '/metrics')).text)),
];
// Some metrics have no samples until an event occurs.
const hasValues = new Set([...is].map((metric) => metric.split('{')[0]));
for (const metric of new Set(was))
  if (!is.has(metric) && (!metric.includes('{') || hasValues.has(metric.split('{')[0])))
    problems.push(`removed: metric ${metric}`);

for (const problem of problems) console.log(problem);
if (problems.length === 0)
  console.log(`${pages.length + routes.length} routes, ${new Set(was).size} metrics and labels`);
process.exitCode = problems.length > 0 || routes.length < 40 || was.length < 50 ? 1 : 0;
