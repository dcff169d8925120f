/** Gives the controllers of backups the boards' streams, the fleet's time and its state. */
import { writeSnapshot } from "../../apiserver/operations/write-snapshot.ts";
import type { BackupPorts } from "../../backups/ports.ts";
import { keepAside } from "../../controllers/volume-copies/aside.ts";
import { boardTimeZones } from "../../platform/host/board-time-zones.ts";
import { certificateSha256 } from "../../platform/pki/fingerprint.ts";
import type { BoardStreams } from "../../protocol/board-stream.ts";
import type { Board } from "../board/board.ts";
import { bramble } from "../release.ts";
import type { VoterState } from "./voter-state.ts";

export function backupPorts(board: Board, { replicated, keyring }: VoterState, boards: BoardStreams): BackupPorts {
  const { node, fleet, ports, podCidr, serviceCidr } = board.identity;
  const { caPem } = board.credentials.current;
  const options = {
    ...{ store: replicated, fleet, caPem, podCidr, ...(serviceCidr !== undefined && { serviceCidr }) },
    ...{ apiPort: ports.api, version: bramble.version, clock: board.environment.clock },
  };
  return {
    ...{ boards, keepAside, node, fleet, authority: certificateSha256(caPem).slice(0, 16) },
    timeMs: () => board.time.scheduleMs,
    timeZones: boardTimeZones(),
    takeState: async () => ({ parts: await writeSnapshot(options), keys: keyring.text }),
  };
}
