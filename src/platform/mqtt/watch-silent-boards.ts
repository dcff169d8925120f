import type { Socket } from "node:net";
import type { Clock } from "#lib/clock.ts";
import { SilentPeers } from "#lib/silent-peers.ts";
import { countRetransmissions } from "../host/network/resent-packets.ts";
import type { ControlBroker } from "./control-broker.ts";
import { keepAliveSeconds } from "./link-limits.ts";
import { probeKind } from "./topics.ts";

const nothing = new Uint8Array(0);

/** Disconnects boards whose machines no longer answer. Returns a function that ends the watch. */
export function watchSilentBoards(broker: ControlBroker, clock: Clock): () => void {
  const sockets = new Map<string, Socket>();
  const silent = new SilentPeers({
    everyMs: keepAliveSeconds * 1_000,
    probe: (node) => broker.boards.send(node, probeKind, nothing),
    repeats: (nodes) => countRetransmissions(nodes, (node) => sockets.get(node)),
    onSilent(nodes, sinceMs) {
      for (const node of nodes) broker.boards.disconnectSilent(node, sinceMs);
    },
    clock,
  });
  broker.onBoardPing((node, socket) => {
    sockets.set(node, socket);
    silent.recordHeard(node);
  });
  broker.boards.onPresence((node, connected) => {
    if (connected) return;
    sockets.delete(node);
    silent.forget(node);
  });
  return () => silent.close();
}
