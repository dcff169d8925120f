/** Decides which sites are away, and which offline boards may therefore still run their pods. Pure. */

import { groupIntoSites, type Site } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { parseTime } from "#api/meta/time.ts";
import { chooseObservers, listSightings, readLostTime } from "../../contract/observers.ts";

export interface SitesView {
  readonly nodes: readonly Node[];
  /** The board of the voter that judges. Its site cannot be cut off from that voter. */
  readonly ownBoard: string;
  readonly isOnline: (board: string) => boolean;
  /** When the board went online or offline; undefined if this voter did not see that. */
  readonly changedMs: (board: string) => number | undefined;
  readonly nowMs: number;
}

/** An offline board that does not count as dead. */
export interface Absence {
  /**
   * - `away`: all boards of its site are offline.
   * - `leaving`: it has just left, and the rest of its site may follow.
   * - `returning`: its site has just come back, and it may follow.
   * - `alive`: its neighbour `observer` still reaches it.
   */
  readonly kind: "away" | "leaving" | "returning" | "alive";
  readonly site: Site<Node>;
  readonly sinceMs: number;
  readonly observer?: string;
}

export interface SitesPlan {
  readonly sites: readonly Site<Node>[];
  /** By the name of the board. Offline boards without an entry count as dead. */
  readonly absences: ReadonlyMap<string, Absence>;
  /** The boards of the sites that have just come back. */
  readonly returned: ReadonlySet<string>;
  /** The delay after which the result may change by time alone; `Infinity` for never. */
  readonly recheckMs: number;
}

/** How long the boards of a site may take to follow the first one that comes back. Some may still be booting. */
const returnMsMax = 60_000;
/** How long they may take to follow the first one that leaves. The loss of a metered board is noticed after 90 s. */
const leaveMsMax = 90_000;

export function planSites(view: SitesView): SitesPlan {
  const sites = groupIntoSites(view.nodes);
  const absences = new Map<string, Absence>();
  const returned = new Set<string>();
  const waitsMs: number[] = [];
  for (const site of sites) {
    const names = site.boards.map(({ metadata }) => metadata.name);
    const isOwn = names.includes(view.ownBoard);
    const returnedMs = isOwn ? undefined : findRecentReturnMs(names, view);
    if (returnedMs !== undefined) {
      for (const name of names) returned.add(name);
      waitsMs.push(returnedMs + returnMsMax - view.nowMs);
    }
    for (const node of site.boards.filter(({ metadata }) => !view.isOnline(metadata.name))) {
      const absence = judgeOfflineBoard(node, { site, isOwn, returnedMs }, view);
      if (absence !== undefined) absences.set(node.metadata.name, absence);
      if (absence?.kind === "leaving") waitsMs.push(absence.sinceMs + leaveMsMax - view.nowMs);
    }
  }
  return { sites, absences, returned, recheckMs: Math.min(...waitsMs) };
}

interface SiteFacts {
  readonly site: Site<Node>;
  readonly isOwn: boolean;
  readonly returnedMs: number | undefined;
}

function judgeOfflineBoard(node: Node, { site, isOwn, returnedMs }: SiteFacts, view: SitesView): Absence | undefined {
  const isOnline = ({ metadata }: Node) => view.isOnline(metadata.name);
  if (!isOwn && !site.boards.some(isOnline))
    return { kind: "away", site, sinceMs: Math.max(...site.boards.map((each) => findLostMs(each, view))) };
  const sinceMs = findLostMs(node, view);
  if (returnedMs !== undefined && sinceMs <= returnedMs) return { kind: "returning", site, sinceMs };
  const sightings = listSightings(node, chooseObservers(site).filter(isOnline));
  const observer = sightings.find(({ isAlive }) => isAlive)?.observer;
  if (observer !== undefined) return { kind: "alive", site, sinceMs, observer };
  // Any report proves that the site's link still worked after this board had left.
  const mayBeLeaving = !isOwn && sightings.length === 0 && isRecent(sinceMs, leaveMsMax, view);
  return mayBeLeaving ? { kind: "leaving", site, sinceMs } : undefined;
}

/** Returns when the first of the site's online boards came back, if all of them did so only recently. */
function findRecentReturnMs(names: readonly string[], view: SitesView): number | undefined {
  const firstMs = Math.min(...names.filter(view.isOnline).map((name) => view.changedMs(name) ?? 0));
  return isRecent(firstMs, returnMsMax, view) ? firstMs : undefined;
}

function findLostMs(node: Node, { changedMs }: SitesView): number {
  const { name, creationTimestamp } = node.metadata;
  return changedMs(name) ?? parseTime(readLostTime(node) ?? creationTimestamp ?? "") ?? 0;
}

/** A time far in the future is not recent: it comes from a clock that was wrong. */
function isRecent(timeMs: number, limitMs: number, { nowMs }: SitesView): boolean {
  return Math.abs(nowMs - timeMs) < limitMs;
}
