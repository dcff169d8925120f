/** The additions of this capability to the API server. */
import type { ApiPlugin } from "../../../apiserver/api-plugin.ts";
import { alertReceiverResource } from "../contract/alert-receiver.ts";
import { telemetryExportResource } from "../contract/telemetry-export.ts";

export const monitoringApiPlugin: ApiPlugin = {
  features: [{ name: "alerts and exports", since: "0.5.0", kinds: [alertReceiverResource, telemetryExportResource] }],
};
