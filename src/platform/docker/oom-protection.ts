/** Whether the engine can protect processes of this board from the OOM killer. */
import { readFileSync, writeFileSync } from "node:fs";

const path = "/proc/self/oom_score_adj";

/**
 * Tests whether this process may lower its OOM score. Root in an LXC container may not, and the engine would then fail
 * to start containers with a low score.
 */
export function mayProtectFromOom(): boolean {
  const own = readFileSync(path, "utf8");
  try {
    writeFileSync(path, "-1000");
    writeFileSync(path, own);
    return true;
  } catch {
    return false;
  }
}
