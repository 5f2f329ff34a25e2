// The image's member without the change of user, which could not read a clone. With KILL_AT_STEP,
// the process kills itself just before it proposes that request.
import { Proposer } from '../../../../store/server/member/proposer.ts';
import { runServer } from '../../server-command.ts';
import { forMember, resolveEnvironment } from '../environment.ts';

const step = process.env['KILL_AT_STEP'] ?? '';
// oxlint-disable-next-line typescript/unbound-method -- it is called with its receiver
const { propose } = Proposer.prototype;
Proposer.prototype.propose = function (request, ...rest) {
  if (step in request) process.kill(process.pid, 'SIGKILL');
  return propose.call(this, request, ...rest);
};

process.env['BINNACLE_CALLED_AS'] = 'etcd';
await runServer([], forMember(resolveEnvironment(process.env)));
