/** Reports alert receivers and brokers that the fleet cannot deliver to. Pure. */

import { findCondition } from "#api/meta/condition.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { deliveringCondition } from "../contract/destination-settings.ts";
import type { TelemetryExport } from "../contract/telemetry-export.ts";

type Outlet = AlertReceiver | TelemetryExport;

export function receiverProblemId(name: string): string {
  return `receiver.${name}`;
}

export function findDeliveryProblem({
  kind,
  metadata: { name },
  status,
}: Outlet): readonly [id: string, Trouble | undefined] {
  const isReceiver = kind === "AlertReceiver";
  const id = isReceiver ? receiverProblemId(name) : `export.${name}`;
  const condition = findCondition(status.conditions, deliveringCondition);
  if (condition?.status !== "False") return [id, undefined];
  const command = isReceiver ? `bramble alerts test ${name}` : `bramble describe telemetryexport ${name}`;
  const words = isReceiver
    ? "Its alerts are kept and sent later. Send a test"
    : "The fleet keeps trying. See its settings";
  return [
    id,
    {
      severity: "warning",
      title: isReceiver ? `Alerts do not reach the receiver ${name}` : `Topics do not reach the broker ${name}`,
      advice: `The cause: ${condition.message}. ${words}: ${command}`,
      command,
      kind,
      name,
      since: condition.lastTransitionTime,
    },
  ];
}
