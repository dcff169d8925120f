/** The line that a voter adds to a log which ends early. With timestamps, no line of a container looks like it. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { findFailureSentence } from "#previous-release/contract/log-failure-sentence.ts";

/** A program asks with this parameter to get the line as JSON. */
export const jsonFailureParameter = "failureAsJson";

const failureSchema = z.object({ failure: z.string() });

export function formatLogFailure(failure: string, isJson: boolean): string {
  return `\n${isJson ? JSON.stringify({ failure }) : `error: the log ends here: ${failure}`}\n`;
}

/** Finds the failure at the end of a chunk. `start` is the length of the log before it. */
export function findLogFailure(chunk: Uint8Array): { readonly start: number; readonly message: string } | undefined {
  const newline = 10;
  const start = chunk.at(-1) === newline ? chunk.lastIndexOf(newline, -2) : -1;
  if (start < 0) return undefined;
  const line = new TextDecoder().decode(chunk.subarray(start + 1, -1));
  const message =
    (line.startsWith("{") ? jsonAs(failureSchema, line)?.failure : undefined) ?? findFailureSentence(line);
  return message === undefined ? undefined : { start, message };
}
