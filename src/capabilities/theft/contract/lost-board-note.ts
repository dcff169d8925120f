/**
 * A ConfigMap in which the leader records the Secrets and claims of a board's pods while the board is not Ready. A
 * theft may be noticed hours later, long after those pods were evicted.
 */
import { z } from "zod";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import { type Holding, holdingSchema } from "./holding.ts";

export function lostBoardNoteName(board: string): { readonly namespace: string; readonly name: string } {
  return { namespace: "kube-system", name: `bramble-lost-board-${board}` };
}

export function lostBoardNote(board: string, holdings: readonly Holding[]): ConfigMap {
  const data = { holdings: JSON.stringify(holdings) };
  return { apiVersion: "v1", kind: "ConfigMap", metadata: lostBoardNoteName(board), data };
}

/** Parses the record of what a lost board had; undefined if it is invalid. */
export function readLostBoardNote({ data }: ConfigMap): readonly Holding[] | undefined {
  try {
    return z.array(holdingSchema).parse(JSON.parse(data?.["holdings"] ?? ""));
  } catch {
    return undefined;
  }
}
