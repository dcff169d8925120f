/** The name of this machine's time zone, found without the tables of `Intl`, which cost megabytes of memory. */
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** Reads the zone (`Europe/Berlin`) from `TZ`, the link `/etc/localtime` or `/etc/timezone`; the default is `UTC`. */
export function ownTimeZone(environment: NodeJS.ProcessEnv = process.env, root = "/"): string {
  const sources = [
    () => environment["TZ"] ?? "",
    () => readlinkSync(join(root, "etc/localtime")),
    () => readFileSync(join(root, "etc/timezone"), "utf8"),
  ];
  for (const read of sources) {
    try {
      const name = read()
        .trim()
        .replace(/^:?(.*zoneinfo\/)?(posix\/)?/, "");
      if (/^(Etc\/)?UTC$/.test(name)) return "UTC";
      // Accept names such as Europe/Berlin even without tzdata, because Node's built-in tables have them.
      const isKnown = /^[A-Z][a-z]+\//.test(name) || existsSync(join(root, "usr/share/zoneinfo", name));
      if (/^[\w+-]+(\/[\w+-]+)*$/.test(name) && isKnown) return name;
    } catch {
      // Tries the next source.
    }
  }
  return "UTC";
}
