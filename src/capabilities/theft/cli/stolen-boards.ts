/** Records what a stolen board had, shows it, and takes items off the list. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { type Answer, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import type { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { retryOnConflict } from "#client/retry-on-conflict.ts";
import { UsageError } from "#lib/errors.ts";
import { fetchCertificates, revokeCertificates } from "#protocol/access/certificates.ts";
import { type HoldingFinder, uniqueHoldings } from "../contract/holding.ts";
import { lostBoardNoteName } from "../contract/lost-board-note.ts";
import { findOpenAdvice, listOpenExposures } from "../contract/stolen-values.ts";
import {
  boardOfRecord,
  type Exposure,
  findUnchangedKeys,
  mayOpenAnyRepository,
  readTheftRecord,
  theftRecord,
  theftRecordName,
} from "../contract/theft-record.ts";
import { keepReplacedValues } from "./dismissed-values.ts";
import { type BoardFacts, findExposures, readBoardFacts, readFleet } from "./find-exposures.ts";

const notListed = `Not listed, though the thief may have them:
- the values of pods that left the board before it was lost
- images, logs, labels and annotations of its pods, and the messages of its bridges
- the board's own files, also those that pods mount: Wi-Fi passwords, SSH keys, registry logins
- for a voter, ConfigMaps and manifests that no pod uses now, such as those of CronJobs and earlier revisions
`;

/** Runs before the removal, which deletes the board's Node and pods. A mistyped name leaves no record. */
export async function recordTheft(client: ApiClient, board: string, finders: readonly HoldingFinder[]): Promise<void> {
  const facts = await readBoardFacts(client, board);
  if (facts.node !== undefined || facts.wasVoter || facts.noted !== undefined)
    await writeRecord(client, facts, finders);
}

/** Runs after the removal. Revokes the certificates of the board's `admin.kubeconfig`, unless the caller uses one. */
export async function finishTheftRecord(
  client: ApiClient,
  board: string,
  finders: readonly HoldingFinder[],
): Promise<void> {
  if ((await client.find(secretResource, theftRecordName(board))) === undefined)
    await writeRecord(client, await readBoardFacts(client, board), finders);
  const note = await client.find(configMapResource, lostBoardNoteName(board));
  if (note !== undefined) await client.remove(configMapResource, note);
  for (const { key, voter, isCaller } of (await fetchCertificates(createSender(client.transport))).certificates)
    if (voter === board && !isCaller) await revokeCertificates(createSender(client.transport), { key });
}

/** Describes what the board had, or each stolen board if `only` is undefined. Throws `UsageError`. */
export async function describeThefts(client: ApiClient, only: string | undefined): Promise<Answer> {
  const fleet = await readFleet(client);
  const thefts = fleet.secrets.flatMap((record) => {
    const board = boardOfRecord(record);
    if (board === undefined || (only !== undefined && board !== only)) return [];
    const items = readTheftRecord(record).map((exposure) => {
      const { id, what } = exposure;
      const openAdvice = findOpenAdvice(exposure, fleet);
      return {
        id,
        what,
        advice: openAdvice ?? exposure.advice,
        isOpen: openAdvice !== undefined,
        unchangedKeys: findUnchangedKeys(exposure, fleet),
      };
    });
    return { board, items };
  });
  if (only !== undefined && thefts.length === 0) throw noRecordError(only);
  const texts = thefts.map(({ board, items }) => {
    if (items.length === 0) return `${board} had no values or claims that the fleet knows of.\n`;
    const rows = items.map(({ id, what, advice = "", isOpen, unchangedKeys }) => {
      const unchanged = unchangedKeys.length > 0 ? ` Unchanged: ${unchangedKeys.join(", ")}` : "";
      return [id, what, isOpen ? advice + unchanged : "Nothing more."];
    });
    return `${board} had:\n\n${textTable([["ITEM", "WHAT", "TO DO"], ...rows])}`;
  });
  const all = thefts.flatMap(({ board, items }) => items.map((item) => ({ ...item, board })));
  return {
    text: texts.length === 0 ? "No stolen board is on the list.\n" : [...texts, notListed].join("\n"),
    items: listFacts(all, "board", "id", "what", "isOpen", "advice", "unchangedKeys"),
    json: { thefts },
  };
}

/**
 * Dismisses the items, and returns those that are still open. `all` keeps open items that would give the thief the
 * fleet's keys. With its last open item, the record loses all but replaced values that could return. An item that has
 * only those left goes when it is named. Throws `UsageError`.
 */
export function dismissExposures(
  client: ApiClient,
  board: string,
  ids: readonly string[] | "all",
): Promise<readonly Exposure[]> {
  return retryOnConflict(() => rewriteRecord(client, board, ids));
}

async function rewriteRecord(
  client: ApiClient,
  board: string,
  ids: readonly string[] | "all",
): Promise<readonly Exposure[]> {
  const record = await client.find(secretResource, theftRecordName(board));
  if (record === undefined) throw noRecordError(board);
  const exposures = readTheftRecord(record);
  const wrong = ids === "all" ? undefined : ids.find((id) => !exposures.some((each) => each.id === id));
  if (wrong !== undefined)
    throw new UsageError(`${board} has no item ${JSON.stringify(wrong)}: see \`bramble boards stolen ${board}\``);
  const fleet = await readFleet(client);
  const isNamed = ({ id }: Exposure) => ids !== "all" && ids.includes(id);
  const stays = (exposure: Exposure) => (ids === "all" ? mayExposeKeys(exposure) : !isNamed(exposure));
  const isAnyOpen = listOpenExposures(exposures.filter(stays), fleet).length > 0;
  const kept: Exposure[] = [];
  for (const exposure of exposures) {
    if (isNamed(exposure) && exposure.advice === undefined) continue;
    const rest = isAnyOpen && stays(exposure) ? exposure : await keepReplacedValues(client, exposure, fleet);
    if (rest !== undefined) kept.push(rest);
  }
  if (kept.length === 0) await client.remove(secretResource, record);
  else await client.update(secretResource, { ...theftRecord(board, kept), metadata: record.metadata });
  return listOpenExposures(kept, fleet);
}

function mayExposeKeys(exposure: Exposure): boolean {
  return exposure.caPem !== undefined || exposure.repository !== undefined || mayOpenAnyRepository(exposure);
}

/** Adds to the record of an earlier theft under the same name, whose items may still be open. */
async function writeRecord(client: ApiClient, facts: BoardFacts, finders: readonly HoldingFinder[]): Promise<void> {
  const found = await findExposures(client, facts, finders);
  await retryOnConflict(async () => {
    const former = await client.find(secretResource, theftRecordName(facts.name));
    const earlier: readonly Exposure[] = former === undefined ? [] : readTheftRecord(former);
    const record = theftRecord(facts.name, uniqueHoldings([...earlier, ...found]));
    if (former === undefined) await client.create(secretResource, record);
    else await client.update(secretResource, { ...record, metadata: former.metadata });
  });
}

function noRecordError(board: string): UsageError {
  return new UsageError(`${board} is not on the list of stolen boards: see \`bramble boards stolen\``);
}
