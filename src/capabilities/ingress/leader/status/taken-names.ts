/** Explains the `.local` hosts that boards leave to another machine, or do not announce. Pure. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { Node } from "#api/kinds/node.ts";
import { listYieldedHosts, yieldsAnnotation } from "../../contract/board-hosts.ts";
import type { IngressProblem } from "../../contract/ingress-routes.ts";
import { chooseAnnouncedNames, listLocalNames, localNamesMax, readTakenNames } from "../../contract/local-names.ts";

/** `boards` must be online, because the report of another may be old. */
export function findTakenNames(ingresses: readonly Ingress[], boards: readonly Node[]): readonly IngressProblem[] {
  const taken = new Set(boards.flatMap(readTakenNames));
  const names = boards.map(({ metadata }) => metadata.name);
  return ingresses.flatMap((ingress) =>
    listLocalNames(ingress)
      .filter((name) => taken.has(name) && !listYieldedHosts(ingress, names).includes(name))
      .map((name) => ({
        ingress,
        reason: "NameTaken",
        message: `the boards do not announce ${name}, because a board or another device on the LAN has that name: choose another host, or rename the device`,
      })),
  );
}

/** Finds what admission could not refuse: it came before a board, or before the limit. `ingresses`: the oldest first. */
export function findRefusedNames(ingresses: readonly Ingress[], boards: readonly Node[]): readonly IngressProblem[] {
  const names = boards.map(({ metadata }) => metadata.name);
  const isAnnounced = chooseAnnouncedNames(ingresses);
  return ingresses.flatMap((ingress) => {
    const problems = listYieldedHosts(ingress, names).map((host) => ({
      ingress,
      reason: "HostOfBoard",
      message: `the boards do not serve ${host}, because a board has that name now, and its author lacked the right to create Ingresses in all namespaces: choose another host, or ask an administrator to remove the annotation ${yieldsAnnotation}`,
    }));
    const left = listLocalNames(ingress).filter((name) => !isAnnounced(ingress, name));
    if (left.length === 0) return problems;
    const message = `the boards do not announce ${left[0]}${left.length > 1 ? ` and ${left.length - 1} more` : ""}, because a namespace may have ${localNamesMax} hosts in .local: remove some, or use paths or a domain of your own`;
    return [...problems, { ingress, reason: "TooManyNames", message }];
  });
}
