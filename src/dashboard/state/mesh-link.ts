/** The state of a WireGuard link between two nodes, from the last measurement. */
import type { BoardState } from "./fleet-state.ts";
import type { Tone } from "./tone.ts";

export type Peer = NonNullable<BoardState["mesh"]>["content"]["peers"][number];

export interface Link {
  readonly tone: Tone;
  readonly words: "connected" | "idle" | "board offline" | "last known";
}

/** A link with an older handshake, or none, counts as idle. WireGuard repeats it every two minutes while there is traffic. */
const freshSeconds = 180;

export interface MeshLinkContext {
  /** Whether the measuring node is connected, so that its data is current. */
  readonly isCurrent: boolean;
  readonly isPeerAway: boolean;
}

export function describeLink({ handshakeAgeSeconds }: Peer, { isCurrent, isPeerAway }: MeshLinkContext): Link {
  if (!isCurrent) return { tone: "quiet", words: "last known" };
  if (isPeerAway) return { tone: "quiet", words: "board offline" };
  const isFresh = handshakeAgeSeconds !== undefined && handshakeAgeSeconds <= freshSeconds;
  return isFresh ? { tone: "good", words: "connected" } : { tone: "quiet", words: "idle" };
}
