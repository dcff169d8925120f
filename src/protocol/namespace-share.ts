/**
 * Builds the path for one namespace's part of fleet-wide data, such as the volumes of its claims. RBAC cannot grant
 * part of a kind, so the users of a namespace put this prefix before the usual path.
 */

export function sharePath(namespace: string, path: string): string {
  return `/bramble/v1/namespaces/${encodeURIComponent(namespace)}/share${path}`;
}

/** The reverse of `sharePath`. Returns undefined for any other path. */
export function parseSharePath(text: string): { readonly namespace: string; readonly path: string } | undefined {
  const [, namespace, path] = /^\/bramble\/v1\/namespaces\/([a-z0-9-]{1,63})\/share(\/.+)$/.exec(text) ?? [];
  return namespace === undefined || path === undefined ? undefined : { namespace, path };
}
