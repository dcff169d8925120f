import { defineService } from "../../../lib/parts/part-service.ts";
import type { UplinkUse } from "../../../protocol/telemetry/node-telemetry.ts";

/** The use of the board's uplink: at the last count, and counted now. */
export const uplinkService = defineService<{ last(): UplinkUse; current(): Promise<UplinkUse> }>("uplink");
