/** `bramble uplink`: the bytes of each board and site in a month, by purpose. */

import type { Command } from "commander";
import { mapBoardsToSites } from "#api/board-sites.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Answer, listFacts } from "#cli/answer.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { formatOption, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { compareNames } from "#lib/by-name.ts";
import { byteText } from "#lib/byte-text.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type UplinkUse, uplinkRecordSchema } from "#protocol/telemetry/node-telemetry.ts";

/** A board that has not answered, or has not counted that month, has only a problem. */
type BoardUse = Partial<UplinkUse> & { readonly board: string; readonly site: string | undefined };

interface UplinkFlags extends AdministratorFiles {
  readonly lastMonth?: boolean;
}

const purposes = ["images", "fleet", "telemetry", "logs", "readings", "pods", "other"] as const;
const figures = [...purposes, "all", "saved"] as const;
const askedAtOnce = 16;

export function addUplinkCommand(program: Command, actions: CliActions, io: CliContext): void {
  addConnectionOptions(
    program.command("uplink").description("show the bytes that boards and sites have moved over their uplinks"),
  )
    .argument("[board...]", "by default all")
    .option("--last-month", "the previous calendar month, instead of this one")
    .addOption(formatOption("sites"))
    .action(async (named: string[], flags: UplinkFlags) => {
      const { api } = await actions.connect(flags);
      const client = new ApiClient(api);
      const { items: fleet } = await client.list(nodeResource);
      const nodes = await (named.length === 0
        ? fleet
        : Promise.all(Array.from(new Set(named), (name) => client.get(nodeResource, { name }))));
      const month = nameMonth(io.nowMs(), flags);
      const sites = mapBoardsToSites(fleet);
      const boards: BoardUse[] = [];
      await inParallel(nodes, askedAtOnce, async ({ metadata: { name: board } }) => {
        boards.push({ board, site: sites.get(board)?.name, ...(await askBoard(api, board, month, flags)) });
      });
      boards.sort((one, other) => compareNames(one.board, other.board));
      const fleetSites = fleet.map(({ metadata }) => sites.get(metadata.name)?.name);
      await io.show(describeUplinks(boards, month, fleetSites));
      for (const { board, problem } of boards)
        if (problem !== undefined) io.err(`Warning: ${board}: ${toOneLine(problem)}\n`);
    });
}

function nameMonth(nowMs: number, { lastMonth }: UplinkFlags): string {
  return new Date(lastMonth ? new Date(nowMs).setUTCDate(0) : nowMs).toISOString().slice(0, 7);
}

/** For this month, returns the count that the board adds to now, even if its clock is in another month. */
async function askBoard(
  api: ApiTransport,
  board: string,
  month: string,
  { lastMonth }: UplinkFlags,
): Promise<Partial<UplinkUse>> {
  try {
    const reply = await api.request({ method: "GET", path: `/api/v1/nodes/${board}/proxy/uplink` });
    const { otherMonths = [], ...current } = uplinkRecordSchema.parse(successBody(reply));
    if (current.month === month) return current;
    if (lastMonth)
      return otherMonths.find((each) => each.month === month) ?? { problem: `it has no count for ${month}` };
    return {
      ...current,
      problem: `it counts for ${current.month}, so the sums for ${month} leave it out: check its clock`,
    };
  } catch (thrown) {
    return { problem: messageOf(thrown) };
  }
}

/** Sums a figure over the boards that have a count. Undefined if none has. */
function sum(boards: readonly BoardUse[], figure: (typeof figures)[number]): number | undefined {
  const parts = boards.flatMap(({ bytes, savedBytes = 0 }) =>
    bytes === undefined
      ? []
      : ({ ...bytes, all: purposes.reduce((all, each) => all + (bytes[each] ?? 0), 0), saved: savedBytes }[figure] ??
        0),
  );
  return parts.length === 0 ? undefined : parts.reduce((total, each) => total + each);
}

/** `fleetSites` has the site of each board of the fleet, also of those that were not asked. */
function describeUplinks(boards: readonly BoardUse[], month: string, fleetSites: readonly BoardUse["site"][]): Answer {
  const counted = boards.filter((each) => each.month === month);
  const sites = Array.from(new Set(boards.map(({ site }) => site)), (site) => {
    const own = counted.filter((each) => each.site === site);
    return { site, own, boards: fleetSites.filter((each) => each === site).length, countedBoards: own.length };
  });
  sites.sort((one, other) => compareNames(one.site ?? "", other.site ?? ""));
  const shown = figures.filter((figure) => figure !== "saved" || sum(boards, figure));
  const heads = shown.map((figure) => figure.toUpperCase());
  const cells = (some: readonly BoardUse[]) => shown.flatMap((figure) => sum(some, figure) ?? []).map(byteText);
  const boardTable = textTable([
    ["BOARD", "MONTH", ...heads],
    ...boards.map((each) => [each.board, each.month ?? "unknown", ...cells([each])]),
    ...(counted.length > 1 ? [["together", "", ...cells(counted)]] : []),
  ]);
  const siteTable = textTable([
    ["SITE", "COUNTED", ...heads],
    ...sites.map(({ site = "-", own, boards: all }) => [site, `${own.length} of ${all}`, ...cells(own)]),
  ]);
  const byteFacts = <Row>(boardsOf: (row: Row) => readonly BoardUse[]) =>
    Object.fromEntries(figures.map((figure) => [`${figure}Bytes`, (row: Row) => sum(boardsOf(row), figure)]));
  return {
    text: sites.length > 1 ? `${boardTable}\n${siteTable}` : boardTable,
    items: listFacts(
      boards,
      "board",
      "site",
      "month",
      byteFacts((each: BoardUse) => [each]),
      "problem",
    ),
    tables: {
      sites: listFacts(
        sites,
        "site",
        { month: ({ own }) => own[0]?.month },
        "boards",
        "countedBoards",
        byteFacts(({ own }: (typeof sites)[number]) => own),
      ),
    },
    json: boards,
  };
}
