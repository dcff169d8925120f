/** Tells whether this process has file operations in progress. */
import { createHook } from "node:async_hooks";

/** `readFile` and `writeFile` run as jobs, which Node does not list among its active resources. */
const jobs = new Set<number>();

createHook({
  trackPromises: false,
  init(id, type, _trigger, resource) {
    if (type === "FSREQCALLBACK" && resource.constructor.name.endsWith("Job")) jobs.add(id);
  },
  after: (id) => void jobs.delete(id),
}).enable();

export function isUsingFiles(): boolean {
  return jobs.size > 0 || process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind));
}
