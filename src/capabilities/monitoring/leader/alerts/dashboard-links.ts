/** Finds the dashboard's address. Pure. */

import { serverNamesAnnotation } from "#api/mesh-annotations.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import type { TroubleView } from "#telemetry/attention/plan.ts";

/**
 * Returns the dashboard's address at a voter that is online. A `serverName` is preferred, because it may also work from
 * outside. Every leader chooses the same voter, because a browser stays signed in at only one.
 */
export function findDashboardUrl(
  own: { readonly address: string; readonly port: number; readonly serverNames: readonly string[] },
  view: Pick<TroubleView, "nodes" | "isVoter" | "presence"> | undefined,
): string {
  const voters = (view?.nodes ?? [])
    .filter(({ metadata: { name } }) => view?.isVoter(name) && view.presence(name).state === "online")
    .sort((one, other) => one.metadata.name.localeCompare(other.metadata.name));
  const hosts = [
    ...voters.map(({ metadata }) => metadata.annotations?.[serverNamesAnnotation]?.split(",")[0]),
    ...own.serverNames,
    ...voters.map(({ status }) => status.addresses?.find(({ type }) => type === "InternalIP")?.address),
  ];
  const host = hosts.find((each) => /^[a-z0-9.-]{1,253}$/i.test(each ?? "")) ?? own.address;
  const names = voters.flatMap(({ metadata }) => metadata.annotations?.[serverNamesAnnotation]?.split(",") ?? []);
  const forwarded = names.find((name) => parseEndpoint(name)?.host === host);
  return `https://${forwarded ?? `${host}:${own.port}`}/dashboard/`;
}
