// What the user who deploys must be allowed: to manage each object, and all that its Roles grant.
const MANAGE = ['get', 'create', 'update', 'patch', 'delete'];

function permissionsFor({ apiVersion, kind, rules = [] }) {
  const own = {
    apiGroups: [apiVersion.split('/').at(-2) ?? ''],
    resources: [`${kind.toLowerCase()}s`.replace(/ys$/, 'ies')],
    verbs: MANAGE,
  };
  return [own, ...rules].flatMap(({ apiGroups, resources, verbs, resourceNames = [''] }) =>
    apiGroups
      .flatMap((group) => resources.map((resource) => (group ? `${group}/${resource}` : resource)))
      .flatMap((resource) => verbs.map((verb) => `${verb} ${resource}`))
      .flatMap((action) => resourceNames.map((name) => `${action} ${name}`.trim())),
  );
}

/** Each is `VERB GROUP/RESOURCE`, followed by a name if it is restricted to one. */
export function newPermissions(objectsBefore, objectsAfter) {
  const had = new Set(objectsBefore.flatMap(permissionsFor));
  const isNew = (one) => !had.has(one) && !had.has(one.split(' ', 2).join(' '));
  return [...new Set(objectsAfter.flatMap(permissionsFor))].filter(isNew);
}
