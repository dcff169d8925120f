/** Makes V8 compile functions without calling them. Only its debugger can: it does so when it looks for breakpoints. */
import { Session } from "node:inspector/promises";
import { assert } from "#lib/assert.ts";

/** Offsets in a text; `end` is not included. */
export interface TextRange {
  readonly start: number;
  readonly end: number;
}

interface FunctionsOfScript {
  /** The file name of a script that has been run. */
  readonly url: string;
  readonly text: string;
  /** Each function that one of these touches is compiled. */
  readonly ranges: readonly TextRange[];
}

export async function compileFunctions(scripts: readonly FunctionsOfScript[]): Promise<void> {
  const session = new Session();
  session.connect();
  const ids = new Map<string, string>();
  session.on("Debugger.scriptParsed", ({ params }) => ids.set(params.url, params.scriptId));
  await session.post("Debugger.enable");
  for (const { url, text, ranges } of scripts) {
    const scriptId = ids.get(url);
    assert(scriptId !== undefined, `the debugger knows ${url}`);
    const lineStarts = [0, ...Array.from(text.matchAll(/\n/g), ({ index }) => index + 1)];
    const locate = (offset: number) => {
      const lineNumber = lineStarts.findLastIndex((each) => each <= offset);
      return { scriptId, lineNumber, columnNumber: offset - (lineStarts[lineNumber] ?? 0) };
    };
    for (const { start, end } of ranges)
      await session.post("Debugger.getPossibleBreakpoints", { start: locate(start), end: locate(end) });
  }
  await session.post("Debugger.disable");
  session.disconnect();
}
