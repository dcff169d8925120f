/** Chooses the storing boards of a loaded image, and decides whether enough boards have it. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { shortDigest } from "#api/rules/images/image-name.ts";
import type { ImagePin } from "../../contract/image-pin.ts";
import {
  meteredAnnotation,
  sharesAnnotation,
  sharesImages,
  storedImagesAnnotation,
} from "../../contract/image-settings.ts";
import { listSourceDigests } from "../../contract/loaded-digests.ts";
import type { LoadedImage, StoredBuild } from "../../contract/loaded-image.ts";
import { copiedCondition } from "../../contract/loaded-image-copies.ts";

export interface StoringFacts {
  readonly nodes: readonly Node[];
  readonly pins: readonly ImagePin[];
  /** The builds of the repository's other loaded images. */
  readonly relatedBuilds?: readonly string[];
  /** Whether the board has been away for longer than a reboot takes. */
  readonly isLost: (node: string) => boolean;
  readonly now: string;
}

interface Board {
  readonly name: string;
  readonly isReady: boolean;
  readonly isLost: boolean;
  readonly isFull: boolean;
  readonly shares: boolean;
  readonly stored: readonly string[];
}

export function planStoringBoards({ metadata, spec, status }: LoadedImage, facts: StoringFacts): LoadedImage["status"] {
  const boards = facts.nodes.map((node) => summarizeBoard(node, facts)).sort((a, b) => (a.name < b.name ? -1 : 1));
  const sizes = new Map([spec, ...facts.pins.map((pin) => pin.spec)].map(({ digest, size }) => [digest, size]));
  const hasBuild = (board: Board, digest = spec.digest) => board.stored.includes(shortDigest(digest));
  // Boards ask the holders in this order, and a metered one refuses other sites.
  const sharersFirst = boards.toSorted((a, b) => Number(b.shares) - Number(a.shares));
  const builds: StoredBuild[] = Array.from(sizes, ([digest, size]) => ({
    digest,
    size,
    holders: boardNames(sharersFirst.filter((board) => hasBuild(board, digest))),
    ...findSourceDigests({ spec, status }, digest),
  }));
  const isNew = status.builds?.[0]?.digest !== spec.digest;
  const former = new Set([...(status.keepers ?? []), ...(isNew ? [spec.receivedBy] : [])]);
  const isStoringBoard = (board: Board) => former.has(board.name) || hasBuild(board);
  // A board with an earlier build needs only the differences.
  const hasBase = (board: Board) => facts.relatedBuilds?.some((digest) => hasBuild(board, digest)) === true;
  const rank = (board: Board) =>
    [
      !board.shares,
      !hasBuild(board),
      board.name !== spec.receivedBy,
      !isStoringBoard(board),
      !hasBase(board),
      board.stored.length,
    ].map(Number);
  const chosen = boards
    .filter((board) => !board.isLost && (hasBuild(board) || !board.isFull) && (board.isReady || isStoringBoard(board)))
    .sort((a, b) => rank(a).reduce((order, value, at) => order || value - (rank(b)[at] ?? 0), 0))
    .slice(0, spec.copies);
  const isFullyCopied = ({ digest, holders = [] }: StoredBuild) =>
    chosen.length > 0 &&
    ((digest !== spec.digest && holders.length === 0) ||
      chosen.every((board) => board.isReady && hasBuild(board, digest)));
  // A board that is being replaced keeps the image until the new storing boards have downloaded it.
  const storing = builds.every(isFullyCopied)
    ? chosen
    : boards.filter((board) => chosen.includes(board) || isStoringBoard(board));
  const holders = boards.filter((board) => hasBuild(board));
  // A new build that no board reports is not lost: its receiver reports it only after being chosen to store it.
  const wasNeverStored =
    isNew || (status.builds?.[0]?.holders?.length === 0 && status.conditions?.[0]?.reason === "Copying");
  const isArriving = wasNeverStored && storing.some(({ name, isLost }) => name === spec.receivedBy && !isLost);
  const condition = {
    type: copiedCondition,
    observedGeneration: metadata.generation,
    ...computeCopiedCondition(holders, chosen, Math.min(spec.copies, boards.length), isArriving),
  };
  return {
    keepers: boardNames(storing).toSorted(),
    builds,
    conditions: withCondition(status.conditions, condition, facts.now),
  };
}

/** The status keeps a build's digests, so that pods still find it by them after the tag has been loaded again. */
function findSourceDigests(
  { spec, status }: Pick<LoadedImage, "spec" | "status">,
  digest: string,
): Pick<StoredBuild, "sourceDigests"> {
  const sourceDigests =
    digest === spec.digest
      ? listSourceDigests(spec.platforms)
      : (status.builds?.find((build) => build.digest === digest)?.sourceDigests ?? []);
  return sourceDigests.length === 0 ? {} : { sourceDigests };
}

function summarizeBoard(node: Node, { isLost }: StoringFacts): Board {
  const { name, annotations } = node.metadata;
  const { status } = node;
  return {
    name,
    isReady: isConditionTrue(status.conditions, "Ready"),
    isLost: isLost(name),
    isFull: isConditionTrue(status.conditions, "DiskPressure"),
    shares: sharesImages(annotations, annotations?.[meteredAnnotation] === "true"),
    stored: annotations?.[storedImagesAnnotation]?.split(" ").filter(Boolean) ?? [],
  };
}

const boardNames = (boards: readonly Board[]) => boards.map(({ name }) => name);

function computeCopiedCondition(
  holders: readonly Board[],
  chosen: readonly Board[],
  wanted: number,
  isArriving: boolean,
) {
  const present = holders.filter(({ isLost }) => !isLost);
  const count = `${present.length} of ${wanted}`;
  const falseCondition = (reason: string, why: string) => ({
    status: "False" as const,
    reason,
    message: `${count}: ${why}`,
  });
  if (present.length >= Math.max(1, wanted)) return { status: "True" as const, reason: "Copied", message: count };
  if (holders.length === 0 && !isArriving) return falseCondition("Lost", "no board has it; load it again");
  if (holders.length > 0 && present.length === 0)
    return falseCondition("Away", `only ${boardNames(holders).join(", ")} had it; bring one back, or load it again`);
  if (present.length > 0 && !present.some(({ shares }) => shares)) {
    const [name] = boardNames(present);
    return falseCondition(
      "NotShared",
      `${name} does not share images; run: bramble annotate board ${name} ${sharesAnnotation}=true`,
    );
  }
  const waiting = chosen.filter((board) => !holders.includes(board));
  if (waiting.length === 0) return falseCondition("NoBoard", "no further board is ready and has room");
  return falseCondition("Copying", `copying to ${boardNames(waiting).join(", ")}`);
}
