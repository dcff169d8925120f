import { z } from "zod";
import { readJsonLines } from "#protocol/json-lines.ts";

const lineBytesMax = 1024 * 1024;

/** A line of the progress stream. An error may be in either field; API 1.48 deprecates `error`. */
const progressSchema = z.object({
  error: z.string().optional().catch(undefined),
  errorDetail: z.object({ message: z.string().optional() }).optional().catch(undefined),
});

/** Reads the progress stream of a pull or load to its end. Late errors arrive in the stream, after HTTP status 200. */
export async function finishProgress(progress: NodeJS.ReadableStream): Promise<void> {
  for await (const line of readJsonLines(progress as AsyncIterable<Buffer>, lineBytesMax)) {
    const { error, errorDetail } = progressSchema.parse(line);
    const reason = errorDetail?.message ?? error;
    if (reason !== undefined) throw new Error(reason);
  }
}
