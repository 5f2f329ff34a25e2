// Answers the kubelet's probes in the pods of jobs and Deployments. A response shows that the process
// is running and that its event loop is not stuck.
import { http } from '../platform/http.ts';
import { PROBE_ROUTES } from '../wire/probe-routes.ts';

const PATHS = [PROBE_ROUTES.live.path, PROBE_ROUTES.ready.path];

export function serveJobProbes(port: number): void {
  http
    .createServer(({ url = '' }, response) => {
      const isKnown = PATHS.includes(url);
      response.writeHead(isKnown ? 200 : 404, { Connection: 'close' }).end(isKnown ? 'ok\n' : '');
    })
    // A command that is started with `kubectl exec` finds the port in use.
    .on('error', () => {})
    .listen(port)
    .unref();
}
