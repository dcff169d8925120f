/** Sets the time zone as systemd does, with the link `/etc/localtime`. */

import { existsSync } from "node:fs";
import { readlink } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { ignoreCodes } from "#lib/errors.ts";
import { ownTimeZone } from "#platform/host/own-time-zone.ts";
import type { Setter } from "../board/ports.ts";
import {
  replaceFile,
  replaceLink,
  restoreFile,
  type SavedFile,
  type System,
  savedFileSchema,
  saveFile,
} from "./system-files.ts";

export function timeZoneSetter({ root }: System, environment = process.env): Setter<string, SavedFile[]> {
  const link = join(root, "etc/localtime");
  /** Debian 13 no longer has this file. */
  const nameFile = join(root, "etc/timezone");
  const findDifference = async (zone: string) => {
    const target = await readlink(link).catch(ignoreCodes("ENOENT", "EINVAL"));
    return target?.endsWith(`zoneinfo/${zone}`) ? undefined : `the time zone is not ${zone}`;
  };
  return {
    effect: "harmless",
    changeSchema: z.array(savedFileSchema),
    async findObstacle(zone) {
      if (!existsSync(join(root, "usr/share/zoneinfo", zone)))
        return `its system does not have the zone ${zone}: check the spelling, or install tzdata`;
      return environment["TZ"] && ownTimeZone(environment, root) !== zone
        ? "the variable TZ of Bramble's service overrides the system's zone: remove it, and restart Bramble"
        : undefined;
    },
    plan: async (zone) => ((await findDifference(zone)) ? Promise.all([link, nameFile].map(saveFile)) : undefined),
    async apply(zone) {
      await replaceLink(link, `/usr/share/zoneinfo/${zone}`);
      if (existsSync(nameFile)) await replaceFile(nameFile, `${zone}\n`, 0o644);
    },
    findDifference,
    async undo(files) {
      for (const file of files) await restoreFile(file);
    },
  };
}
