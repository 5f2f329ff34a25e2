// Answers the kubelet's probes in the pods of jobs and Deployments. A response shows that the
// process is running and that its event loop is not stuck.
import { http } from '../../foundation/platform/http.ts';
import { PROBE_ROUTES } from '../../foundation/wire/probe-routes.ts';

/** Where a release has no Job, deployment tools wait until the reconciler passes this probe. */
const CONVERGED_PATH = '/probe/converged';
export const jobProbes = { isReady: true, isConverged: false };

export function serveJobProbes(port: number): void {
  http
    .createServer(({ url = '' }, response) => {
      const passes = new Map([
        [PROBE_ROUTES.live.path, true],
        [PROBE_ROUTES.ready.path, jobProbes.isReady],
        [CONVERGED_PATH, jobProbes.isConverged],
      ]).get(url);
      const status = passes === undefined ? 404 : passes ? 200 : 503;
      response.writeHead(status, { Connection: 'close' }).end(status === 200 ? 'ok\n' : '');
    })
    // A command that is started with `kubectl exec` finds the port in use.
    .on('error', () => {})
    .listen(port)
    .unref();
}
