/** The entries about upgrades and sent alerts. Each compares two states of an object. Pure. */

import type { AlertReceiver } from "#capabilities/monitoring/contract/alert-receiver.ts";
import { upgradeName } from "#capabilities/upgrades/contract/orders.ts";
import type { Upgrade } from "#capabilities/upgrades/contract/upgrade.ts";
import { receiversPage } from "#telemetry/attention/problem-page.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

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
