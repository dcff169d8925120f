/** Saves which entities a voter has announced to Home Assistant, because its own broker forgets them at a restart. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { writeWhole } from "#platform/host/write-durably.ts";
import { AnnouncedEntities } from "#telemetry/announced-entities.ts";

const fileSchema = z.record(z.string(), z.array(z.string()));

export function openAnnouncedEntities(dataDir: string, log: Logger): AnnouncedEntities {
  const path = join(dataDir, "announced-entities.json");
  const warn = (error: unknown) =>
    log.warn("Home Assistant may keep removed entities: delete them there", { path, error: messageOf(error) });
  let text: string | undefined;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if (!hasErrorCode(error, "ENOENT")) warn(error);
  }
  const inTurn = pLimit(1);
  let isDue = false;
  const entities = new AnnouncedEntities(jsonAs(fileSchema, text), () => {
    // The first reader gets all devices at once, which makes one write.
    if (isDue) return;
    isDue = true;
    void inTurn(() => {
      isDue = false;
      return writeWhole(path, JSON.stringify(entities.keys)).catch(warn);
    });
  });
  return entities;
}
