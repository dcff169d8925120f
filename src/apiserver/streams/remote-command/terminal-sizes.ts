/** Parses terminal resize messages: consecutive JSON objects, which chunks may split anywhere. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

const sizeSchema = z.object({ Width: z.int().min(0).max(65_535), Height: z.int().min(0).max(65_535) });
/** The most text to buffer; a size message has only two short numbers. */
const textMax = 1024;

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

/** Yields the terminal sizes that the client sends, skipping invalid ones and zero (size unknown). */
export async function* terminalSizes(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<TerminalSize, void, undefined> {
  const decoder = new TextDecoder();
  let held = "";
  for await (const chunk of chunks) {
    const [...objects] = `${held}${decoder.decode(chunk, { stream: true })}`.split(/(?<=\})/u);
    held = objects.at(-1)?.endsWith("}") === false ? (objects.pop() ?? "").slice(-textMax) : "";
    for (const text of objects) {
      const size = parseSize(text);
      if (size !== undefined && size.columns > 0 && size.rows > 0) yield size;
    }
  }
}

function parseSize(text: string): TerminalSize | undefined {
  const size = jsonAs(sizeSchema, text);
  return size && { columns: size.Width, rows: size.Height };
}
