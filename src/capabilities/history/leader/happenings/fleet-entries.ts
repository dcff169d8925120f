/** The entries about replaced boards, upgrades and sent alerts. Each compares two states of an object. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { boardReplaced } from "#api/rules/scheduling/board-taints.ts";
import type { AlertReceiver } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { upgradeName } from "#capabilities/upgrades/contract/orders.ts";
import type { Upgrade } from "#capabilities/upgrades/contract/upgrade.ts";
import { receiversPage } from "#telemetry/attention/problem-page.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

/** The successor takes over the old board's Node, so no write of a user shows it. */
export function describeReplacement(old: Node, node: Node): HistoryDraft | undefined {
  const isReplaced = ({ status }: Node) => findCondition(status.conditions, "Ready")?.reason === boardReplaced;
  if (isReplaced(old) || !isReplaced(node)) return undefined;
  const { name, uid, resourceVersion } = node.metadata;
  return {
    id: `replacement:${uid}.${resourceVersion}`,
    type: "change",
    title: `${name} was replaced by a new board`,
    detail: "The fleet no longer accepts the old one.",
    kind: "Node",
    name,
    boards: [name],
    page: `#/boards/${name}`,
  };
}

/** A refused or stopped upgrade needs attention, and so has an entry already. */
export function describeUpgrade(old: Upgrade, { metadata, spec, status }: Upgrade): HistoryDraft | undefined {
  const { phase, attempt = 0 } = status;
  if (metadata.name !== upgradeName || phase === old.status.phase) return undefined;
  const outcome = { Running: "began", Complete: "is complete", Undone: "was undone" };
  if (phase !== "Running" && phase !== "Complete" && phase !== "Undone") return undefined;
  return {
    id: `upgrade:${metadata.uid}.${attempt}.${phase}`,
    type: "update",
    title: `The upgrade of ${spec.target === "system" ? "the system" : "Bramble"} to ${spec.version} ${outcome[phase]}`,
    page: "#/upgrade",
  };
}

/** A receiver that takes no alerts needs attention, and so has an entry already. */
export function describeSentAlerts(old: AlertReceiver, { metadata, status }: AlertReceiver): HistoryDraft | undefined {
  const known = new Set(old.status.alerts?.filter(({ isSent }) => isSent).map(({ id }) => id));
  const sent = status.alerts?.filter(({ id, isSent }) => isSent && !known.has(id)) ?? [];
  const [first] = sent;
  if (first === undefined) return undefined;
  return {
    id: `alert:${metadata.uid}.${first.id}.${first.severity}`,
    type: "alert",
    title: `${sent.length === 1 ? "An alert was" : `${sent.length} alerts were`} sent to ${metadata.name}`,
    detail: sent.map(({ title }) => title).join("; "),
    page: receiversPage,
    needs: { group: "bramble.io", resource: "alertreceivers" },
  };
}
