/**
 * Decides which voter forwards the packets between two boards without a direct path, such as two boards behind different
 * NAT routers. Both boards must choose the same voter, because WireGuard accepts a board's packets from one peer only. So
 * the choice depends only on the annotations of the two Nodes. This is the way of releases up to 0.8.0, which keep every
 * tunnel alive. It holds for each pair in which a board has no place (`paths.ts`).
 */
import { relayedAnnotation, relaysAnnotation } from "#api/mesh-annotations.ts";

export const pathAnnotations = [relaysAnnotation, relayedAnnotation] as const;

/** A board's published report on its paths. Both lists are empty while it reaches all other boards directly. */
export interface PathReport {
  /** Voters that the board reaches directly, the preferred one first. */
  readonly relays: readonly string[];
  /** The boards without a direct path from here. Of each pair, only the one whose name sorts first lists the other. */
  readonly relayed: readonly string[];
}

type Annotations = Readonly<Record<string, string>> | undefined;

export function readPathReport(annotations: Annotations): PathReport {
  return {
    relays: splitCommaList(annotations?.[relaysAnnotation]),
    relayed: splitCommaList(annotations?.[relayedAnnotation]),
  };
}

/** Converts a report to annotations. An empty list becomes an empty text, because a board cannot remove annotations. */
export function writePathReport({ relays, relayed }: PathReport): Record<string, string> {
  return { [relaysAnnotation]: relays.join(), [relayedAnnotation]: relayed.join() };
}

export interface ReportingBoard extends PathReport {
  readonly node: string;
}

/** Returns the voter that relays packets between two boards; undefined if they need none, or no voter reaches both. */
export function relayBetween(one: ReportingBoard, other: ReportingBoard): string | undefined {
  const [first, second] = one.node < other.node ? [one, other] : [other, one];
  if (!first.relayed.includes(second.node)) return undefined;
  return first.relays.find((relay) => relay !== second.node && second.relays.includes(relay));
}

function splitCommaList(text: string | undefined): readonly string[] {
  return text === undefined || text === "" ? [] : text.split(",");
}
