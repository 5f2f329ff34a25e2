// The Services through which members find each other, and clients find the members.
import k8s from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import type { Manifest } from '../objects/index.ts';
import { clientService, headlessService, memberService } from '../objects/services.ts';
import type { Settings } from './settings/index.ts';
import { DISPOSABLE, SKIP_AWAIT } from './workarounds/provider-options.ts';

/** The headless Service gives each member a DNS name, also before the member is ready. */
export function declarePeerDiscovery(
  name: string,
  { from }: Settings,
  opts: pulumi.CustomResourceOptions,
): k8s.core.v1.Service {
  return new k8s.core.v1.Service(`${name}-service-headless`, from(headlessService), opts);
}

/**
 * @param opts must depend on the running members
 * @returns the Service of the whole cluster
 */
export function declareClientServices(
  name: string,
  { config, from }: Settings,
  opts: pulumi.CustomResourceOptions,
): k8s.core.v1.Service {
  // The members are ready by then, yet Pulumi would give their endpoints ten more seconds.
  const endpoints = ({ spec }: Manifest<'Service'>) =>
    config.stopped || spec.type !== 'LoadBalancer' ? SKIP_AWAIT : {};
  for (let ordinal = 0; config.memberServices.enabled && ordinal < config.members; ordinal++) {
    const service = from((known) => memberService(known, ordinal), endpoints);
    new k8s.core.v1.Service(`${name}-service-${ordinal}`, service, { ...opts, ...DISPOSABLE });
  }
  return new k8s.core.v1.Service(`${name}-service`, from(clientService, endpoints), opts);
}
