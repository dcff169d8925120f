/** Warns whoever lowers a bridge's `keep` so far that boards will drop messages of their backlogs. */

import { quantityValue } from "#api/meta/quantity.ts";
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import { epochMs } from "#lib/dates.ts";
import { describeBacklog } from "#protocol/telemetry/data-losses.ts";
import { measureAgeMs } from "../contract/bridge-summary.ts";
import { type MqttBridge, mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import { readAgeMsMax } from "../contract/mqtt-bridge-spec.ts";

const warningsMax = 10;

export const warnOfLowerLimits: ValidatingStep = ({ clock }, { resource, object, oldObject, warn }) => {
  if (resource !== mqttBridgeResource) return undefined;
  const before = mqttBridgeResource.schema.safeParse(oldObject).data;
  const after = mqttBridgeResource.schema.safeParse(object).data;
  if (before === undefined || after === undefined || !lowersLimits(before, after)) return undefined;
  // The stored figures are those of the last change of state, so any backlog may exceed the new limits by now.
  const warnings = (before.status.boards ?? []).flatMap((board) => {
    const backlog = describeBacklog(board, measureAgeMs(board, epochMs(clock.now())));
    return backlog === undefined
      ? []
      : `spec.keep is lowered while ${board.node} has a backlog: ${backlog}. Those beyond the new limits are dropped for good`;
  });
  for (const warning of warnings.slice(0, warningsMax)) warn(warning);
  return undefined;
};

function lowersLimits({ spec: { keep: before } }: MqttBridge, { spec: { keep: after } }: MqttBridge): boolean {
  return quantityValue(after.size) < quantityValue(before.size) || readAgeMsMax(after) < readAgeMsMax(before);
}
