import { z } from "zod";
import { jsonLines } from "../../protocol/json-lines.ts";

const lineBytesMax = 1024 * 1024;

/** Engines write the reason in either field, and API 1.48 drops `error` one day. */
const progressSchema = z.object({
  error: z.string().optional().catch(undefined),
  errorDetail: z.object({ message: z.string().optional() }).optional().catch(undefined),
});

/** Reads the progress of a pull or a load to its end. What fails after its beginning is told in it, behind a status of 200. */
export async function finishProgress(progress: NodeJS.ReadableStream): Promise<void> {
  for await (const line of jsonLines(progress as AsyncIterable<Buffer>, lineBytesMax)) {
    const { error, errorDetail } = progressSchema.parse(line);
    const reason = errorDetail?.message ?? error;
    if (reason !== undefined) throw new Error(reason);
  }
}
