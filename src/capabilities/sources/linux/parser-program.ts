/** The parser process: parses one source, whose files it gets from the leader, and ends. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { SourceError } from "../leader/ports.ts";
import { treeOfCalls } from "./manifest-tree.ts";
import { parseSource } from "./parse-source.ts";
import type { ParserMessage, ParserTask } from "./parser-messages.ts";

export async function runParser(): Promise<void> {
  process.on("disconnect", () => process.exit());
  // The leader's protection from the OOM killer is inherited. This process must be the first to go instead.
  await writeFile("/proc/self/oom_score_adj", "1000").catch(() => {});
  const { treeName, folder, namespace } = (await ask({ type: "ready" })) as ParserTask;
  const tree = treeOfCalls(treeName, (call) => ask({ type: "call", call }));
  try {
    for await (const item of parseSource({ tree, folder, namespace })) await ask({ type: "item", item });
    await ask({ type: "done" });
  } catch (thrown) {
    if (!(thrown instanceof SourceError)) throw thrown;
    await ask({ type: "refused", reason: thrown.reason, message: thrown.message });
  }
}

async function ask(message: ParserMessage): Promise<unknown> {
  process.send?.(message);
  const [{ answer }] = await once(process, "message");
  return answer;
}
