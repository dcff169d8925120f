/** Gives the controllers of backups the boards' streams, the fleet's time and its state. */
import { writeSnapshot } from "../../../apiserver/operations/write-snapshot.ts";
import type { VoterState } from "../../../daemon/voter/voter-state.ts";
import type { Board } from "../../../platform/board/board.ts";
import { boardTimeZones } from "../../../platform/host/board-time-zones.ts";
import { bramble } from "../../../platform/host/release.ts";
import { certificateSha256 } from "../../../platform/pki/fingerprint.ts";
import type { BoardStreams } from "../../../protocol/board-stream.ts";
import type { BackupPorts } from "../leader/ports.ts";

export function backupPorts(board: Board, { replicated, keyring }: VoterState, boards: BoardStreams): BackupPorts {
  const { node, fleet, ports, podCidr, serviceCidr } = board.identity;
  const { caPem } = board.credentials.current;
  const options = {
    store: replicated,
    fleet,
    caPem,
    podCidr,
    ...(serviceCidr !== undefined && { serviceCidr }),
    apiPort: ports.api,
    version: bramble.version,
    clock: board.environment.clock,
  };
  return {
    boards,
    node,
    fleet,
    authority: certificateSha256(caPem).slice(0, 16),
    timeMs: () => board.time.scheduleMs,
    timeZones: boardTimeZones(),
    takeState: async () => ({ parts: await writeSnapshot(options), keys: keyring.text }),
  };
}
