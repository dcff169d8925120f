import { dashboardAccount } from "#protocol/dashboard-sign-in.ts";

/** Names a user as people know them: `ann` for `system:serviceaccount:bramble-access:ann`. */
export function nameUser(user: string): string {
  const [, namespace, name = user] = /^system:serviceaccount:([^:]+):(.+)$/.exec(user) ?? [];
  return namespace === dashboardAccount.namespace && name === dashboardAccount.name ? "Administrator" : name;
}
