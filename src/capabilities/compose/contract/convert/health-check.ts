/** A service's `healthcheck`. It is a readiness probe only, because Docker does not restart unhealthy containers. */

import { healthSecondsMax } from "../lifecycle.ts";
import { parseDurationSeconds } from "../units.ts";
import type { Value } from "../value.ts";
import { type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

/** Returns the probe for a check with a `test`. Without one, the board runs the image's check with the service's timings. */
export function convertHealthCheck(service: Value, pod: DraftPod): Fields | undefined {
  const check = service.get("healthcheck");
  const [kind, ...words] = check?.itemsAt("test").map((word) => word.text()) ?? [];
  if (check?.get("disable")?.asBoolean() || kind === "NONE") {
    check?.toPlainData();
    pod.addToLifecycle(service, { health: { isDisabled: true } });
    return undefined;
  }
  const timings = {
    intervalSeconds: readSeconds(check?.get("interval")),
    timeoutSeconds: readSeconds(check?.get("timeout")),
    retries: check?.get("retries")?.asCount(),
  };
  const start = {
    startPeriodSeconds: readSeconds(check?.get("start_period")),
    startIntervalSeconds: readSeconds(check?.get("start_interval")),
  };
  if (check === undefined || kind === undefined) {
    pod.addToLifecycle(service, { health: omitIfEmpty({ ...timings, ...start }) });
    return undefined;
  }
  if ((kind !== "CMD" && kind !== "CMD-SHELL") || words.length === 0)
    throw check.getRequired("test").error("test must be CMD or CMD-SHELL and a command, or NONE");
  pod.addToLifecycle(service, { health: omitIfEmpty(start) });
  return {
    exec: { command: kind === "CMD" ? words : ["/bin/sh", "-c", words.join(" ")] },
    periodSeconds: timings.intervalSeconds || 30,
    timeoutSeconds: timings.timeoutSeconds || 30,
    failureThreshold: timings.retries || 3,
  };
}

/** Files use a very long interval to check only at the start. A week serves that purpose too. */
function readSeconds(duration: Value | undefined): number | undefined {
  return duration && Math.min(parseDurationSeconds(duration), healthSecondsMax);
}
