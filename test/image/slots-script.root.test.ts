/** The real script `slots`, with a file as its disk and a stand-in for systemctl. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";

const script = readFileSync(
  join(import.meta.dirname, "../../firmware-images/slots/usr/lib/bramble-image/slots"),
  "utf8",
);

let scratch: string;
const path = (name: string) => join(scratch, name);
const readText = (name: string) => readFileSync(path(name), "utf8");

function runSlots(...words: string[]): string {
  return execFileSync("busybox", ["sh", path("slots"), ...words], { encoding: "utf8" }).trim();
}

function countStarts(times: number): void {
  for (let left = times; left > 0; left -= 1) runSlots("count-start");
}

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-slots-script-"));
  const systemctl = `systemctl() { echo "$*" >${path("systemctl")}; }\n`;
  writeFileSync(path("slots"), systemctl + script.replace(/\/dev\/bramble|\/data\/slots/g, scratch));
  writeFileSync(path("disk"), "");
  symlinkSync("B", path("booted"));
  runSlots("set-state", "B", "good");
});
afterEach(() => rmSync(scratch, { recursive: true }));

it("goes back to the other slot at the third start of a watched system", () => {
  for (const name of ["starts", "deadline"]) writeFileSync(path(name), "");
  countStarts(2);
  expect([runSlots("show"), existsSync(path("systemctl"))]).toEqual(["B none", false]);
  countStarts(1);
  expect([runSlots("show"), runSlots("get-primary"), readText("systemctl")]).toEqual(["A failed", "A", "reboot\n"]);
  expect(readText("cause")).toContain("after its trial, Bramble or the board restarted 3 times");
  expect(["starts", "deadline"].map(path).filter(existsSync)).toEqual([]);
});

it("counts nothing while the system is not watched", () => {
  countStarts(3);
  expect([runSlots("show"), existsSync(path("starts"))]).toEqual(["B none", false]);
});

it("never goes back to a slot that holds a system for the next trial", () => {
  writeFileSync(path("starts"), "");
  runSlots("set-primary", "A");
  countStarts(3);
  expect([runSlots("show"), readText("starts")]).toEqual(["B open", ""]);
});
