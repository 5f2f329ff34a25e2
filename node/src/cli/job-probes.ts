// Answers the kubelet's probes in the pods of jobs and Deployments. A response shows that the process
// is running and that its event loop is not stuck.
import { http } from '../platform/http.ts';

const PATHS = ['/probe/live', '/probe/ready'];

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
