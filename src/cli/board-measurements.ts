/** Reads the voter's list of boards, and formats its measurements for tables. */
import { z } from "zod";
import { httpStatus, ignoreStatus } from "../api/send-request.ts";
import { boardListPath, type ListedBoard, listedBoardSchema } from "../protocol/telemetry/board-list.ts";
import type { ObjectSession } from "./objects/object-session.ts";

const answerSchema = z.object({ boards: z.array(listedBoardSchema) });

/** Undefined if the user may not read the list, or the voter's release has none. */
export async function readBoardList(session: ObjectSession): Promise<readonly ListedBoard[] | undefined> {
  const answer = await session
    .request({ method: "GET", path: boardListPath })
    .catch(ignoreStatus(httpStatus.forbidden, httpStatus.notFound));
  return answer === undefined ? undefined : answerSchema.parse(answer).boards;
}

export function formatUsedShare({ usedBytes = 0, totalBytes = 0 } = {}): string | undefined {
  return totalBytes === 0 ? undefined : `${Math.round((100 * usedBytes) / totalBytes)}%`;
}

export function formatTemperature(metrics: ListedBoard["metrics"]): string | undefined {
  return metrics?.temperatureCelsius?.toFixed(0).concat("°C");
}
