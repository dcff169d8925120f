/** The leader sends alerts and publishes on users' own brokers. Every voter reports the deliveries that fail. */
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { alertReceiverResource } from "../contract/alert-receiver.ts";
import { telemetryExportResource } from "../contract/telemetry-export.ts";
import { serveDestinations } from "../leader/destinations/serve-destinations.ts";
import { findDeliveryProblem } from "../leader/outlet-troubles.ts";

export const monitoringTelemetry: TelemetryExtension = ({ informers, follow }) => {
  const receivers = follow(alertReceiverResource);
  const brokers = follow(telemetryExportResource);
  const openCarrier = async () => (await import("./outside-carrier.ts")).outsideCarrier;
  return {
    findInFleet(found) {
      for (const outlet of [...receivers.values(), ...brokers.values()]) found.add(...findDeliveryProblem(outlet));
    },
    lead(context, signal) {
      const client = context.clientAs("system:bramble-alerts");
      serveDestinations({ ...context, client, informers, openCarrier }, signal).catch(context.fail);
    },
  };
};
