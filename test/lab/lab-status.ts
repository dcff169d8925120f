import { dockerOf, hasPower } from "./lab-board.ts";
import { readinessOf } from "./lab-fleet.ts";
import { publicAddress } from "./lab-names.ts";
import { type LabBoard, type LabRecord, readLinkRecord, readSiteRecord } from "./lab-record.ts";
import { forEachBoard } from "./lab-size.ts";

/** The lab as a table: system, engine, power and link of each board, running containers, and what the API says of it. */
export async function labStatus(lab: LabRecord): Promise<string> {
  const readiness = lab.bramble ? await readinessOf(lab) : undefined;
  const rows: string[][] = [];
  await forEachBoard(lab.boards, async (board) => {
    rows[board.number - 1] = await rowOf(lab, board, readiness);
  });
  const boards = align([
    ["BOARD", "ADDRESS", "SYSTEM", "ENGINE", "VOTER", "POWER", "LINK", "CONTAINERS", "NODE"],
    ...rows,
  ]);
  if (lab.sites.length === 0) return boards;
  const heading = ["SITE", "ADDRESS", "UPLINK", "RATE", "DELAY", "MTU", "FORGETS", "BOARDS"];
  return `${boards}\n\n${align([heading, ...lab.sites.map((site) => siteRowOf(lab, site))])}`;
}

function siteRowOf(lab: LabRecord, name: string): string[] {
  const site = readSiteRecord(lab.name, name);
  const boards = lab.boards.filter((board) => board.site === name);
  return [
    name,
    publicAddress(site.publicNumber),
    site.isCut ? "cut" : site.isOnly443 ? "only 443" : "open",
    site.rateKbit === 0 ? "-" : `${site.rateKbit}kbit/s`,
    `${site.delayMs}ms`,
    String(site.mtu),
    `UDP ${site.udpSeconds}s, TCP ${site.tcpSeconds}s`,
    boards.map((board) => board.name).join(","),
  ];
}

async function rowOf(
  lab: LabRecord,
  board: LabBoard,
  readiness: ReadonlyMap<string, boolean> | undefined,
): Promise<string[]> {
  const { plugged, shape } = readLinkRecord(lab.name, board.name);
  const power = hasPower(lab, board);
  const shaped = shape === undefined ? "" : ` ${shape.delayMs}±${shape.jitterMs}ms ${shape.lossPercent}%`;
  const containers = power ? await dockerOf(lab, board)("ps", "--quiet").catch(() => undefined) : undefined;
  const ready = readiness?.get(board.name);
  return [
    board.name,
    board.address,
    board.system,
    board.voterOnly ? "-" : board.engine,
    board.voterOnly ? "only" : board.voter ? "yes" : "no",
    power ? "on" : "off",
    (plugged ? "plugged" : "unplugged") + shaped,
    containers === undefined ? "-" : String(containers.split("\n").length - 1),
    board.voterOnly ? "-" : ready === undefined ? "unknown" : ready ? "Ready" : "NotReady",
  ];
}

function align(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}
