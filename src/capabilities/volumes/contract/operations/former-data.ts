/** Finds the data that an operation has replaced, so that it can be brought back. Pure. */
import { asideOfAnnotation } from "../volume-names.ts";
import { volumeReportOf } from "../volume-report.ts";
import type { OperationFacts, OperationMember } from "./operation-facts.ts";

/**
 * Lists the places of the claim's earlier data. A backup leaves it in a claim of its own, whose volume is listed. Otherwise
 * these are the IDs of directories on the board that had the volume.
 */
export function listEarlierData({ order, claims, nodes }: OperationFacts, member: OperationMember): string[] {
  const { wanted, volume, progress } = member;
  if (order.action === "RestoreBackup")
    return claims
      .filter(({ metadata }) => metadata.annotations?.[asideOfAnnotation] === wanted.name)
      .flatMap(({ spec }) => spec.volumeName ?? []);
  const node = nodes.get(progress.from ?? "");
  const { trash = [], strays = [] } = (node && volumeReportOf(node)) ?? {};
  const directory = volume?.spec.local?.path.split("/").at(-1);
  return [...trash, ...strays].filter(({ name, isCopy }) => name === directory && !isCopy).map(({ id }) => id);
}

/** Undefined until the board has reported it, if the claim had no data, or if it cannot be told from other data. */
export function findFormerData(facts: OperationFacts, member: OperationMember): string | undefined {
  const added = listEarlierData(facts, member).filter((id) => !member.progress.known?.includes(id));
  return added.length === 1 ? added[0] : undefined;
}
