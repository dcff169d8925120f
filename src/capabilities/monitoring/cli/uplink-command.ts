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
      const nodes = await (named.length === 0
        ? client.list(nodeResource).then(({ items }) => items)
        : Promise.all(Array.from(new Set(named), (name) => client.get(nodeResource, { name }))));
      const month = flags.lastMonth ? nameLastMonth(io.nowMs()) : undefined;
      const sites = mapBoardsToSites(nodes);
      const boards: BoardUse[] = [];
      await inParallel(nodes, askedAtOnce, async ({ metadata: { name: board } }) => {
        boards.push({ board, site: sites.get(board)?.name, ...(await askBoard(api, board, month)) });
      });
      boards.sort((one, other) => compareNames(one.board, other.board));
      await io.show(describeUplinks(boards));
      for (const { board, problem } of boards)
        if (problem !== undefined) io.err(`Warning: ${board}: ${toOneLine(problem)}\n`);
    });
}

function nameLastMonth(nowMs: number): string {
  return new Date(new Date(nowMs).setUTCDate(0)).toISOString().slice(0, 7);
}

/** Without `month`, returns the one that the board counts now. */
async function askBoard(api: ApiTransport, board: string, month: string | undefined): Promise<Partial<UplinkUse>> {
  try {
    const reply = await api.request({ method: "GET", path: `/api/v1/nodes/${board}/proxy/uplink` });
    const { otherMonths = [], ...current } = uplinkRecordSchema.parse(successBody(reply));
    const found = [current, ...otherMonths].find((each) => each.month === (month ?? current.month));
    return found ?? { problem: `it has no count for ${month}` };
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

function describeUplinks(boards: readonly BoardUse[]): Answer {
  const listCounted = (some: readonly BoardUse[]) => some.filter(({ bytes }) => bytes !== undefined);
  const bySite = Map.groupBy(boards, ({ site }) => site);
  const sites = Array.from(bySite, ([site, own]) => ({
    site,
    own,
    boards: own.length,
    countedBoards: listCounted(own).length,
  }));
  sites.sort((one, other) => compareNames(one.site ?? "", other.site ?? ""));
  const shown = figures.filter((figure) => figure !== "saved" || sum(boards, figure));
  const heads = shown.map((figure) => figure.toUpperCase());
  const cells = (some: readonly BoardUse[]) => shown.flatMap((figure) => sum(some, figure) ?? []).map(byteText);
  const boardTable = textTable([
    ["BOARD", "MONTH", ...heads],
    ...boards.map((each) => [each.board, each.month ?? "unknown", ...cells([each])]),
    ...(listCounted(boards).length > 1 ? [["together", "", ...cells(boards)]] : []),
  ]);
  const siteTable = textTable([
    ["SITE", "COUNTED", ...heads],
    ...sites.map(({ site = "-", own, countedBoards }) => [site, `${countedBoards} of ${own.length}`, ...cells(own)]),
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
        { month: ({ own }) => listCounted(own)[0]?.month },
        "boards",
        "countedBoards",
        byteFacts(({ own }: (typeof sites)[number]) => own),
      ),
    },
    json: boards,
  };
}
