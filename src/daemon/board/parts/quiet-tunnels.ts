/** Connects the mesh with the board's link and Node, which tunnels need in order to be silent while they are not used. */

import { placeReport } from "#api/board-place.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import type { QuietPathPorts } from "#network/ports.ts";
import type { QuietPathsOptions } from "#network/reachability/quiet-paths.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { ownLanReader } from "#platform/host/network/own-lan.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { listTalkers } from "#platform/nftables/connections.ts";
import { createDoorbell } from "#platform/wireguard/doorbell.ts";
import { receivedNoteSchema, type SentNote } from "#protocol/tunnel-notes.ts";

type Context = BoardPartContext<unknown>;

export function quietPathPorts({ board, desired, link }: Context): QuietPathPorts & QuietPathsOptions {
  return {
    isMetered: board.telemetry.metered,
    isReturning: desired.slice.value.isKnown,
    doorbell: createDoorbell(),
    readLan: ownLanReader(board.identity.address),
    listTalkers: () => listTalkers(runCommand),
    sendNote(note, to) {
      const message: SentNote = { note, to: [...to] };
      // A note that is still needed is sent again.
      link.send("tunnel", new TextEncoder().encode(JSON.stringify(message))).catch(() => {});
    },
  };
}

/** Passes notes and the state of the link to the network, and gives the Node its first place. The mesh keeps that up to date. */
export async function joinQuietPaths(context: Context, network: BoardNetwork, ports: QuietPathPorts): Promise<void> {
  const { node, desired, reporter, link, isConnected } = context;
  isConnected.follow((connected) => network.setConnected(connected));
  link.onMessage((kind, payload) => {
    const received = kind === "tunnel" ? jsonAs(receivedNoteSchema, payload) : undefined;
    if (received !== undefined) network.hear(received.from, received.note);
  });
  const lan = await ports.readLan();
  // The first report has the place, so that no board plans a path without it.
  desired.slice.follow(({ view }) => {
    const own = view.node(node);
    if (own === undefined || placeReport.read(own).state !== "value") reporter.node.annotate(placeReport.entry(lan));
  });
}
