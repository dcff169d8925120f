/** Reads the voter's list of boards, and formats its measurements for tables. */
import { z } from "zod";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { describeConnection } from "#protocol/telemetry/board-connection.ts";
import { boardListPath, type ListedBoard, listedBoardSchema } from "#protocol/telemetry/board-list.ts";
import type { ObjectSession } from "./objects/object-session.ts";
import type { ShownTable } from "./objects/table-text.ts";

const answerSchema = z.object({ boards: z.array(listedBoardSchema) });

/** Undefined if the user may not read the list. */
export async function readBoardList(session: ObjectSession): Promise<readonly ListedBoard[] | undefined> {
  const answer = await session
    .request({ method: "GET", path: boardListPath })
    .catch(ignoreStatus(httpStatus.forbidden));
  return answer === undefined ? undefined : answerSchema.parse(answer).boards;
}

/** Adds disk, temperature and link to a table of Nodes, after its own columns. Voters keep them in memory, not in the Node. */
export async function addMeasurements(session: ObjectSession, table: ShownTable): Promise<ShownTable> {
  const boards = await readBoardList(session);
  if (boards === undefined) return table;
  const byName = new Map(boards.map(({ node, metrics }) => [node, metrics]));
  const asValues = session.io.wantsData();
  const names = asValues ? ["Disk Percent", "Temperature Celsius", "Link"] : ["Disk", "Temp", "Link"];
  const added = names.map((name) => ({ name, priority: 1 }));
  const rows = table.rows.map(({ cells, metadata }) => {
    const metrics = byName.get(metadata.name ?? "");
    const measured = asValues
      ? [measurementFacts.diskPercent({ metrics }), metrics?.temperatureCelsius]
      : [formatUsedShare(metrics?.disk), formatTemperature(metrics)];
    return { metadata, cells: [...cells, ...measured, formatLink(metrics)] };
  });
  return { ...table, columnDefinitions: [...table.columnDefinitions, ...added], rows };
}

export function toPercent(part = 0, whole = 0): number | undefined {
  return whole === 0 ? undefined : Math.round((100 * part) / whole);
}

/** For `listFacts`. */
export const measurementFacts = {
  temperatureCelsius: ({ metrics }: Pick<ListedBoard, "metrics">) => metrics?.temperatureCelsius,
  diskPercent: ({ metrics }: Pick<ListedBoard, "metrics">) =>
    toPercent(metrics?.disk.usedBytes, metrics?.disk.totalBytes),
};

export function formatUsedShare({ usedBytes = 0, totalBytes = 0 } = {}): string | undefined {
  return toPercent(usedBytes, totalBytes)?.toString().concat("%");
}

export function formatTemperature(metrics: ListedBoard["metrics"]): string | undefined {
  return metrics?.temperatureCelsius?.toFixed(0).concat("°C");
}

export function formatLink(metrics: ListedBoard["metrics"]): string | undefined {
  return metrics?.connection && describeConnection(metrics.connection);
}
