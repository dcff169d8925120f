/** The parser process: parses one source, whose files it gets from the leader, and ends. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { SourceError } from "../leader/ports.ts";
import { createTreeProxy } from "./manifest-tree.ts";
import { parseSource } from "./parse-source.ts";
import type { ParserMessage, ParserTask } from "./parser-messages.ts";

export async function runParser(): Promise<void> {
  process.on("disconnect", () => process.exit());
  // Undo the inherited protection from the OOM killer: this process must be killed before the leader.
  await writeFile("/proc/self/oom_score_adj", "1000").catch(() => {});
  const { treeName, ...task } = (await askLeader({ type: "ready" })) as ParserTask;
  const tree = createTreeProxy(treeName, (call) => askLeader({ type: "call", call }));
  try {
    for await (const item of parseSource({ tree, ...task })) await askLeader({ type: "item", item });
    await askLeader({ type: "done" });
  } catch (thrown) {
    if (!(thrown instanceof SourceError)) throw thrown;
    await askLeader({ type: "refused", reason: thrown.reason, message: thrown.message });
  }
}

async function askLeader(message: ParserMessage): Promise<unknown> {
  process.send?.(message);
  const [{ answer }] = await once(process, "message");
  return answer;
}
