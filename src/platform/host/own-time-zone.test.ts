import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ownTimeZone } from "./own-time-zone.ts";

it.each([
  [{}, "UTC"],
  [{ link: "../usr/share/zoneinfo/Europe/Berlin", text: "Asia/Tokyo" }, "Europe/Berlin"],
  [{ link: "/usr/share/zoneinfo/Etc/UTC", text: "Asia/Tokyo" }, "UTC"],
  [{ text: "Asia/Tokyo\r\n" }, "Asia/Tokyo"],
  [{ TZ: ":America/Lima", text: "Asia/Tokyo" }, "America/Lima"],
  [{ TZ: "CET-1CEST,M3.5.0,M10.5.0/3", text: "Asia/Tokyo" }, "Asia/Tokyo"],
  [{ TZ: "nowhere" }, "UTC"],
])("with %o the zone is %s", ({ TZ, link, text }: { TZ?: string; link?: string; text?: string }, zone) => {
  const root = mkdtempSync(join(tmpdir(), "zone-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, "etc"));
  if (link !== undefined) symlinkSync(link, join(root, "etc/localtime"));
  if (text !== undefined) writeFileSync(join(root, "etc/timezone"), text);
  expect(ownTimeZone({ TZ }, root)).toBe(zone);
});
