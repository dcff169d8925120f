/** What a build has cost the uplinks of the fleet's sites: the boards' reports, and their summary for people. Pure. */
import { z } from "zod";
import { groupIntoSites } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { shortDigest } from "#api/rules/images/image-name.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";

/** Set by the board: the bytes that its latest image builds have cost its uplink, and that differences have saved. */
export const imageCostsAnnotation = "bramble.io/image-costs";

const costSchema = z.object({ build: z.string(), bytes: z.number().min(0), savedBytes: z.number().min(0) });
export type ImageCost = z.infer<typeof costSchema>;

export const imageCostsReport = defineBoardReport(imageCostsAnnotation, z.array(costSchema));

const buildsMax = 8;

/** The attempts at one build add up, to at least `bytesMin`: one that a power cut has ended was never reported. */
export function addImageCost(
  costs: readonly ImageCost[],
  { build, bytes, savedBytes }: ImageCost,
  bytesMin: number,
): ImageCost[] {
  const before = costs.find((each) => each.build === build);
  const sum = {
    build,
    bytes: Math.max(bytesMin, bytes + (before?.bytes ?? 0)),
    savedBytes: savedBytes + (before?.savedBytes ?? 0),
  };
  return [...costs.filter((each) => each !== before), sum].slice(-buildsMax);
}

export interface SiteCost {
  readonly site: string;
  readonly bytes: number;
  /** What the whole layers cost, if that is more. */
  readonly wholeBytes?: number | undefined;
  readonly why?: string | undefined;
}

/** Leaves out the sites that report nothing on these builds. */
export function sumReportedCosts(nodes: readonly Node[], digests: readonly string[]): readonly SiteCost[] {
  const builds = digests.map(shortDigest);
  return groupIntoSites(nodes).flatMap(({ name: site, boards }) => {
    const costs = boards
      .flatMap((board) => imageCostsReport.read(board).value ?? [])
      .filter(({ build }) => builds.includes(build));
    const bytes = costs.reduce((sum, cost) => sum + cost.bytes, 0);
    const savedBytes = costs.reduce((sum, cost) => sum + cost.savedBytes, 0);
    return costs.length === 0 ? [] : { site, bytes, wholeBytes: savedBytes > 0 ? bytes + savedBytes : undefined };
  });
}

/** Sites share a line while the dearest costs at most this many times as much as the cheapest. */
const spreadMax = 1.25;
const namesMax = 5;

/** One line for each group of sites with a like cost, the dearest first. It shows the group's highest figures. */
export function formatSiteCosts(costs: readonly SiteCost[]): string {
  const groups: [SiteCost, ...SiteCost[]][] = [];
  for (const cost of costs.toSorted((one, other) => other.bytes - one.bytes)) {
    const group = groups.find(([first]) => first.why === cost.why && first.bytes <= cost.bytes * spreadMax);
    if (group === undefined) groups.push([cost]);
    else group.push(cost);
  }
  const lines = groups.map((group) => {
    const [{ bytes, wholeBytes, why }] = group;
    const names = group.map(({ site }) => toOneLine(site, 63)).sort();
    const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : "";
    const instead = wholeBytes === undefined ? "" : ` instead of ${byteText(wholeBytes)}`;
    return `  ${names.slice(0, namesMax).join(", ")}${more}: ${byteText(bytes)}${instead}${why ? ` (${why})` : ""}\n`;
  });
  return lines.join("");
}
