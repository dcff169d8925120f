/** The additions of this capability to the API server. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { alertReceiverResource } from "../contract/alert-receiver.ts";
import { isChatType } from "../contract/receiver-types.ts";
import { hasRetainedTopics, telemetryExportResource } from "../contract/telemetry-export.ts";

export const monitoringApiPlugin: ApiPlugin = {
  features: [
    { name: "alerts and exports", needs: "AlertsAndExports", kinds: [alertReceiverResource, telemetryExportResource] },
    { name: "chat receivers, time zones and links of alerts", needs: "ChatAlerts", isUsedBy: hasChatZoneOrLink },
    // An earlier leader would never remove the finalizer.
    { name: "exports that clear their broker", needs: "ClearedExports", isUsedBy: hasRetainedTopics },
  ],
};

function hasChatZoneOrLink(object: ApiObject): boolean {
  if (!isOfKind(alertReceiverResource, object)) return false;
  const { type, timeZone, dashboardUrl } = object.spec;
  return isChatType(type) || timeZone !== undefined || dashboardUrl !== undefined;
}
