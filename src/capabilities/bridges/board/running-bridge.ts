/** A bridge that runs on this board, as its monitor and its watchers see it. */
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import type { BridgeOrder } from "../contract/bridge-order.ts";
import type { BridgeMessage, ForwarderSettings } from "./forwarder.ts";

export interface RunningBridge {
  readonly order: BridgeOrder;
  readonly keep: ForwarderSettings["keep"];
  readFigures(): BridgeFigures;
  /**
   * Calls `listener` with each message of the pods and from the destination; it must neither throw nor block. Returns a
   * function that ends this. `sender` is the name of a pod, or `the destination`.
   */
  tap(listener: (message: BridgeMessage & { readonly sender: string }) => void): () => void;
}
