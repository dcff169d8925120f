import { extensionPart } from "../../../platform/board/extension-part.ts";
import { boardTimeZones } from "../../../platform/host/board-time-zones.ts";
import { ownTimeZone } from "../../../platform/host/own-time-zone.ts";
import { rolloutsExtension } from "../board/agent-extension.ts";

export const rolloutsPart = extensionPart("rollouts", (host, { board, lacksLeader }) =>
  rolloutsExtension(host, {
    localTime: { trustedMs: () => board.time.certainMs, zoneName: ownTimeZone, zones: boardTimeZones() },
    lacksLeader,
  }),
);
