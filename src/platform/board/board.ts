import type { RunOptions } from "#cli/cli-actions.ts";
import type { Environment } from "#client/controller.ts";
import type { FleetClock } from "#lib/fleet-clock.ts";
import type { ReplicationTuning } from "#replication/tuning.ts";
import type { BoardIdentity } from "../host/board-identity.ts";
import type { FleetDirectory } from "../host/fleet-directory.ts";
import type { BoardCredentials } from "./board-credentials.ts";
import type { Confinement } from "./confinement.ts";

/** The context of every part of a board's process. */
export interface Board {
  readonly identity: BoardIdentity;
  readonly credentials: BoardCredentials;
  readonly directory: FleetDirectory;
  readonly environment: Environment;
  /** The same clock as in `environment`, which also reports whether its time is reliable. */
  readonly time: FleetClock;
  /** The kernel's date of the last write to the board's state before this process began. */
  readonly lastWriteMs?: number | undefined;
  /** Limits of the revision history that a voter keeps as the leader; see `ReplicationTuning`. */
  readonly history: Pick<ReplicationTuning, "historyRevisions" | "historyAgeMs">;
  readonly telemetry: Pick<
    RunOptions,
    "telemetryIntervalMs" | "metered" | "homeAssistant" | "serverNames" | "forwardedServers"
  >;
  readonly ingressPorts: RunOptions["ingressPorts"];
  /** Without these settings, the board refuses `bramble ssh` and `bramble tunnel`. */
  readonly remoteAccess?: RunOptions["remoteAccess"];
  readonly staticPods: RunOptions["staticPods"];
  /** Overrides the default settings with which the board keeps space free for itself. */
  readonly upkeep?: RunOptions["upkeep"];
  /** The audit log of a voter; none by default. */
  readonly audit?: NonNullable<RunOptions["audit"]>;
  readonly configuration?: RunOptions["configuration"];
  /** Set on the boards of `bramble demo`. */
  readonly confinement?: Confinement;
}
