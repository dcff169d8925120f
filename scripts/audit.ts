/**
 * Lists the known vulnerabilities of the packages that ship in the program and the dashboard: `node scripts/audit.ts`.
 * Runs `npm audit`, and exits with 1 if it finds any.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import { findShippedPackages } from "./releasing/components.ts";
import { readArguments } from "./script-arguments.ts";

const root = join(import.meta.dirname, "..");
const advisorySchema = z.object({ severity: z.string(), title: z.string(), url: z.string() });
const reportSchema = z.object({
  vulnerabilities: z.record(
    z.string(),
    // A name in `via` is that of a vulnerable dependency, which has an entry of its own.
    z.object({ nodes: z.array(z.string()), via: z.array(z.union([z.string(), advisorySchema])) }),
  ),
});

readArguments(import.meta.filename, 0, {});
try {
  const { vulnerabilities } = npmAudit();
  const shipped = await findShippedPackages();
  const found = Object.entries(vulnerabilities)
    .filter(([, { nodes }]) => nodes.some((directory) => shipped.includes(directory)))
    .flatMap(([name, { via }]) =>
      via.flatMap((each) => (typeof each === "string" ? [] : `${name}: ${each.severity}: ${each.title} (${each.url})`)),
    );
  for (const line of found) console.log(line);
  console.log(`${shipped.length} packages ship; known vulnerabilities: ${found.length}`);
  if (found.length > 0) process.exitCode = 1;
} catch (error) {
  console.error(`audit: ${messageOf(error)}`);
  process.exitCode = 1;
}

/** Throws if npm gives no report. Its exit code does not tell: it is 1 for findings, too. */
function npmAudit(): z.infer<typeof reportSchema> {
  const { stdout, stderr, error } = spawnSync("npm", ["audit", "--json", "--include=dev"], {
    cwd: root,
    encoding: "utf8",
  });
  try {
    return reportSchema.parse(JSON.parse(stdout));
  } catch (cause) {
    const reason = error?.message ?? (stderr.trim() || stdout.trim());
    throw new Error(`npm audit gave no report (${reason}): check that npm's registry offers audits`, { cause });
  }
}
