/** The name of this machine's time zone, found without the tables of `Intl`, which cost megabytes of memory. */
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** `Europe/Berlin`: from `TZ`, the link `/etc/localtime` or `/etc/timezone`; `UTC` if none of them names a zone. */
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
      // Without tzdata, Node's own tables know the names of places.
      const isKnown = /^[A-Z][a-z]+\//.test(name) || existsSync(join(root, "usr/share/zoneinfo", name));
      if (/^[\w+-]+(\/[\w+-]+)*$/.test(name) && isKnown) return name;
    } catch {
      // The next source may have it.
    }
  }
  return "UTC";
}
