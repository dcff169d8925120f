/** What a lab remembers on disk: who its boards are, and how each one's link was left. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { engineNames } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { modelNames } from "./board-models.ts";
import { boardPaths, labRecordPath, sitePaths } from "./lab-names.ts";
import { ownSystem } from "./lab-systems.ts";

const boardSchema = z.object({
  name: z.string(),
  number: z.int().positive(),
  address: z.string(),
  /** Without, it is on the main LAN. */
  site: z.string().optional(),
  voter: z.boolean(),
  /** It stands for a NAS: no engine, and bramble without root. */
  voterOnly: z.boolean().optional(),
  /** Whose programs it runs, as `debian-13`. */
  system: z.string().default(ownSystem),
  engine: z.enum(engineNames).default("docker"),
  /** What its `bramble run` is told beside where its data is. */
  runOptions: z.array(z.string()).default([]),
});
export type LabBoard = z.infer<typeof boardSchema>;

const labSchema = z.object({
  name: z.string(),
  subnet: z.int().nonnegative(),
  /** Whether the boards run bramble; without, they are engines on a LAN. */
  bramble: z.boolean(),
  hasRegistry: z.boolean().optional(),
  /** Whether the boards have other programs, Docker's networks, and clocks of their own. */
  isUsed: z.boolean().default(false),
  /** The model whose processor, memory and card all boards have. */
  like: z.enum(modelNames).optional(),
  /** Folders of the machine that all boards can write to. */
  shared: z.array(z.string()).default([]),
  sites: z.array(z.string()).default([]),
  boards: z.array(boardSchema),
});
export type LabRecord = z.infer<typeof labSchema>;

const shapeSchema = z.object({
  /** One way: a round trip takes twice as much longer. */
  delayMs: z.number().nonnegative(),
  jitterMs: z.number().nonnegative(),
  /** Each way. */
  lossPercent: z.number().min(0).max(100),
});
export type LinkShape = z.infer<typeof shapeSchema>;

const linkSchema = z.object({ plugged: z.boolean(), shape: shapeSchema.optional() });
export type LinkRecord = z.infer<typeof linkSchema>;

const siteSchema = z.object({
  /** The last number of the router's public address. */
  publicNumber: z.int().positive(),
  /** Each way. 0 is no limit. */
  rateKbit: z.number().nonnegative(),
  /** One way. */
  delayMs: z.number().nonnegative(),
  mtu: z.int().min(576).max(1500),
  /** Larger packets vanish without an ICMP message, and the router lowers no segment size. */
  isMtuSilent: z.boolean().default(false),
  /** Packets vanish in both directions, and nobody is told. */
  isCut: z.boolean(),
  /** The router lets nothing out but TCP to port 443. */
  isOnly443: z.boolean(),
  /** How long the router remembers a mapping without packets. */
  udpSeconds: z.int().positive(),
  tcpSeconds: z.int().positive(),
});
export type SiteRecord = z.infer<typeof siteSchema>;

export function readSiteRecord(lab: string, site: string): SiteRecord {
  return siteSchema.parse(JSON.parse(readFileSync(sitePaths(lab, site).record, "utf8")));
}

/** Throws `UsageError` for a value out of range. */
export function checkSiteRecord(site: SiteRecord): SiteRecord {
  const { data, error } = siteSchema.safeParse(site);
  if (data !== undefined) return data;
  throw new UsageError(`No uplink has such values: ${z.prettifyError(error)}`);
}

export function writeSiteRecord(lab: string, site: string, record: SiteRecord): void {
  write(sitePaths(lab, site).record, record);
}

/** Throws `UsageError` where the lab has no such site. */
export function siteNamed({ name, sites }: LabRecord, site: string): string {
  if (sites.includes(site)) return site;
  const remedy = sites.length === 0 ? "start it with --sites" : `it has ${sites.join(", ")}`;
  throw new UsageError(`Lab '${name}' has no site '${site}': ${remedy}`);
}

export function readLabRecord(lab: string): LabRecord | undefined {
  const text = readIfThere(labRecordPath(lab));
  return text === undefined ? undefined : labSchema.parse(JSON.parse(text));
}

export function writeLabRecord(record: LabRecord): void {
  write(labRecordPath(record.name), record);
}

/** A board's link; plugged and unshaped until said otherwise. */
export function readLinkRecord(lab: string, board: string): LinkRecord {
  const text = readIfThere(boardPaths(lab, board).record);
  return text === undefined ? { plugged: true } : linkSchema.parse(JSON.parse(text));
}

export function writeLinkRecord(lab: string, board: string, link: LinkRecord): void {
  write(boardPaths(lab, board).record, link);
}

/** Throws `UsageError` where the lab has no such board. */
export function boardNamed(record: LabRecord, name: string): LabBoard {
  const board = record.boards.find((each) => each.name === name);
  if (board !== undefined) return board;
  throw new UsageError(
    `Lab '${record.name}' has no board '${name}': it has ${record.boards.map((b) => b.name).join(", ")}`,
  );
}

function readIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

function write(path: string, value: unknown): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
