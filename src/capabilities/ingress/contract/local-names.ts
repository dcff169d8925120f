/** The hosts of Ingresses that boards announce by multicast DNS. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";

/** On Nodes, by the board: the `.local` hosts of Ingresses that it leaves to a board or another device of its LAN. */
export const takenNamesAnnotation = "bramble.io/taken-names";

/** The most hosts that the boards announce for one namespace. */
export const localNamesMax = 128;
const labelLengthMax = 63;

export function readTakenNames(node: Pick<Node, "metadata"> | undefined): readonly string[] {
  return (node?.metadata.annotations?.[takenNamesAnnotation] ?? "").split(",").filter(Boolean);
}

function listHostsInLocal({ spec }: Ingress): readonly string[] {
  return [...new Set((spec.rules ?? []).flatMap(({ host }) => (host?.endsWith(".local") ? host : [])))];
}

/** Lists the hosts to announce. Multicast DNS has no wildcards. */
export function listLocalNames(ingress: Ingress): readonly string[] {
  return listHostsInLocal(ingress).filter((host) => !host.startsWith("*") && !hasLongLabel(host));
}

function hasLongLabel(host: string): boolean {
  return host.split(".").some((label) => label.length > labelLengthMax);
}

/** The names that each namespace may announce: its first ones. `ingresses` must be sorted oldest first. */
export function chooseAnnouncedNames(ingresses: readonly Ingress[]): (ingress: Ingress, name: string) => boolean {
  const chosen = new Map<string | undefined, ReadonlySet<string>>();
  for (const [namespace, own] of Map.groupBy(ingresses, ({ metadata }) => metadata.namespace))
    chosen.set(namespace, new Set([...new Set(own.flatMap(listLocalNames))].slice(0, localNamesMax)));
  return ({ metadata }, name) => chosen.get(metadata.namespace)?.has(name) === true;
}

/** Warns of the hosts in `.local` that some clients cannot resolve. */
export function warnOfLocalNames(ingress: Ingress): readonly string[] {
  return listHostsInLocal(ingress).flatMap((host) => {
    if (host.startsWith("*"))
      return `the boards cannot announce ${host} on the LAN, because it is a wildcard: add a rule for each name`;
    if (hasLongLabel(host))
      return `the boards cannot announce ${host} on the LAN, because it has a word of more than ${labelLengthMax} characters: shorten it`;
    const labels = host.split(".").slice(0, -1);
    return labels.length === 1
      ? []
      : `Linux does not look for ${host} on the LAN, because it has more than one dot: use ${labels.join("-")}.local, or add the name to your router`;
  });
}
