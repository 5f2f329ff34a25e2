// Removes secrets from a command line that is shown to others.

const HIDDEN = '[redacted]';

/** --discovery-user can be `name:password`. */
const SECRET_FLAG = /^--?(discovery-(password|user|token)|initial-cluster-token)(?==|$)/;
const URL_CREDENTIALS = /(?<=:\/\/)[^/]*(?=@)/g;

export function withoutSecrets(argv: readonly string[]): string[] {
  return argv.map((argument, at) => {
    const before = argv[at - 1];
    if (before !== undefined && SECRET_FLAG.exec(before)?.[0] === before) return HIDDEN;
    const flag = SECRET_FLAG.exec(argument)?.[0] ?? argument;
    return flag === argument ? argument.replaceAll(URL_CREDENTIALS, HIDDEN) : `${flag}=${HIDDEN}`;
  });
}
