// --debug: traces connections and calls on standard error. grpc-js reads these variables when it
// loads, so this file must be imported before anything that loads it.
const isAsked =
  process.argv.includes('--debug') ||
  process.argv.includes('--debug=true') ||
  process.env['ETCDCTL_DEBUG'] === 'true';

if (isAsked) {
  process.env['GRPC_VERBOSITY'] ??= 'DEBUG';
  process.env['GRPC_TRACE'] ??= 'dns_resolver,subchannel,transport,subchannel_call';
}
