import type { BridgeSummary } from "#protocol/telemetry/bridge-telemetry.ts";

export interface LocalBridge {
  readonly namespace: string;
  readonly name: string;
  /** Undefined if the bridge's backlog is unknown. */
  readonly summary: BridgeSummary | undefined;
}

export interface BridgeActions {
  /** Lists the bridges of this board that run, or may have a backlog. It needs no voter. */
  readLocalBridges(dataDir: string): Promise<readonly LocalBridge[]>;
}
