/** Warns whoever deletes a bridge, its namespace or a Node while boards have unsent messages. */
import type { ValidatingStep } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { epochMs } from "#lib/dates.ts";
import { describeBacklog } from "#protocol/telemetry/data-losses.ts";
import { measureAgeMs } from "../contract/bridge-summary.ts";
import { listBoardSummaries, mqttBridgeResource } from "../contract/mqtt-bridge.ts";

const warningsMax = 10;

/** By the plural name and the API group of the deleted object. */
const consequences: ReadonlyMap<string, string> = new Map([
  ["mqttbridges.bramble.io", "They stay in the board's trash for a week: to send them, create the bridge again"],
  ["namespaces.", "They stay in the board's trash for a week, where only an administrator can restore them"],
  ["nodes.", "Keep the board running until they are sent"],
]);

export const warnOfBacklogs: ValidatingStep = ({ fleet, clock }, { operation, resource, namespace, name, warn }) => {
  const consequence = operation === "DELETE" ? consequences.get(`${resource.plural}.${resource.group}`) : undefined;
  if (consequence === undefined) return undefined;
  const within = resource.plural === "namespaces" ? name : namespace;
  return readCollection(fleet, mqttBridgeResource, within).then((stored) => {
    const warnings = stored
      .flatMap(({ object }) => mqttBridgeResource.schema.safeParse(object).data ?? [])
      .flatMap(listBoardSummaries)
      .filter((entry) => resource.plural !== "nodes" || entry.node === name)
      .filter((entry) => resource.plural !== "mqttbridges" || entry.name === name)
      .flatMap((entry) => {
        const backlog = describeBacklog(entry, measureAgeMs(entry, epochMs(clock.now())));
        const bridge = `the MqttBridge ${entry.namespace}/${entry.name}`;
        return backlog === undefined ? [] : `${bridge} has a backlog on ${entry.node}: ${backlog}. ${consequence}`;
      });
    for (const warning of warnings.slice(0, warningsMax)) warn(warning);
    if (warnings.length > warningsMax) warn(`there are ${warnings.length - warningsMax} more backlogs`);
    return undefined;
  });
};
