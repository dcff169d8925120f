import { readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Lab } from "./lab.ts";
import { boardPaths } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

const leadingSchema = z.looseObject({ msg: z.literal("leading"), term: z.number() });

interface Leadership {
  readonly name: string;
  readonly term: number;
}

export async function leaderOf(lab: Lab): Promise<string> {
  return (await leadershipOf(lab)).name;
}

/** The latest term and the board that leads in it, as the boards' own logs tell. */
export async function leadershipOf(lab: Lab): Promise<Leadership> {
  let latest: Leadership = { name: "", term: 0 };
  await waitUntil("a board leads", 30_000, () => {
    const terms = lab.record.boards.flatMap(({ name }) =>
      termsLedBy(lab.record.name, name).map((term) => ({ name, term })),
    );
    latest = terms.sort((a, b) => b.term - a.term)[0] ?? latest;
    return latest.term > 0;
  });
  return latest;
}

function termsLedBy(lab: string, board: string): number[] {
  const log = readFileSync(join(boardPaths(lab, board).logs, "bramble.log"), "utf8");
  return log.split("\n").flatMap((line) => {
    if (!line.startsWith("{")) return [];
    const parsed = leadingSchema.safeParse(JSON.parse(line));
    return parsed.success ? [parsed.data.term] : [];
  });
}
