import type { Action, KubeApi, PathAction } from "./kube-api.ts";

/** Whether the user has the right in the whole fleet, or in one of these namespaces. */
export async function isAllowedSomewhere(
  api: KubeApi,
  action: Action | PathAction,
  namespaces: readonly string[],
): Promise<boolean> {
  const actions = "path" in action ? [action] : [action, ...namespaces.map((namespace) => ({ namespace, ...action }))];
  // If the check fails, offer the action: the server still authorizes its requests.
  return (await Promise.all(actions.map((each) => api.isAllowed(each).catch(() => true)))).includes(true);
}
